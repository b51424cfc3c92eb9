// Package takeover plans how a Stalwart passes from its systemd unit to the agent, and back. It owns
// the changes to the agent's config, and must not know members or workers. Begin reading at Host.PlanJoin.
//
// A takeover tries a start, and then changes only the config. The agent tries again when it begins to manage
// the node, and then blocks the unit; see package formerunit.
package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/admin"
	"roster/internal/diagnosis"
	"roster/internal/thishost"
	filev1 "roster/proto/roster/file/v1"
)

// Host is the host of this process.
type Host struct {
	// OpenFolder locks an agent's data folder, and returns its id.
	OpenFolder func(dir string) (lock *os.File, instance string, err error)
}

// PlanJoin implements agent.PlanJoin.
func (h Host) PlanJoin(ctx context.Context, path string, asked setup.Join) (plan setup.Plan, err error) {
	f, err := readFile(path)
	var installed *filev1.StalwartConfig
	if errors.Is(err, errNoStalwart) && asked.TakeOver {
		installed = stalwart.Installed()
	}
	if err != nil && installed == nil {
		return plan, err
	}
	var changes []string
	if len(asked.Balancers) > 0 && !slices.Equal(asked.Balancers, f.balancer.GetAllow()) {
		f.balancer = cmp.Or(proto.CloneOf(f.balancer), &filev1.BalancerConfig{Listen: config.UsualBalancerPort})
		f.balancer.Allow = asked.Balancers
		changes = append(changes, "the balancers "+strings.Join(asked.Balancers, ", "))
	}
	if installed != nil {
		return h.planInstalled(ctx, f, installed, asked)
	}
	next := withFlags(f.daemon, asked)
	if !asked.Trust && next.GetDriver() == config.DriverStalwart && !stalwart.Runs(f.spec(next, ""), f.reachable(next)) {
		return h.planStopped(f, next, changes)
	}
	return h.planRunning(ctx, f, next, asked, changes)
}

// planRunning plans the flags for a Stalwart that runs. next is its entry with their values, and changes
// lists what else differs from the file.
func (h Host) planRunning(ctx context.Context, f file, next *filev1.DaemonConfig, asked setup.Join, changes []string) (plan setup.Plan, err error) {
	server, err := f.connect(ctx, next)
	if err != nil {
		return plan, err
	}
	if asked.Trust {
		if plan.Steps, err = planTrust(ctx, server, f.balancer.GetAllow()); err != nil {
			return plan, err
		}
	}
	if asked.TakeOver {
		if next, plan.Notes, err = takenOver(ctx, server, next); err != nil {
			return plan, err
		}
		if _, err := f.connect(ctx, next); err != nil { // the other driver looks for the API at other ports
			return plan, err
		}
		if err := f.tryStart(ctx, next); err != nil {
			return plan, err
		}
	}
	changes = append(changes, describe(f.daemon, next)...)
	if asked.Trust && f.balancer != nil && lacksHeader(next) {
		changes = append(changes, "`proxy_protocol` where Stalwart trusts a proxy")
	}
	if len(changes) > 0 {
		plan.Add(fmt.Sprintf("Write into %s: %s.", f.Path, strings.Join(changes, "; ")), func(ctx context.Context) error {
			if asked.Trust {
				if err := f.markProxied(ctx, next); err != nil {
					return err
				}
			}
			return h.save(ctx, f, server, next)
		})
	}
	plan.Advice = renewalAdvice(ctx, server, f.claims(next))
	return plan, nil
}

// tryStart returns an error unless the agent could start Stalwart with a new entry. An agent that has the
// driver already makes that test itself.
func (f file) tryStart(ctx context.Context, next *filev1.DaemonConfig) error {
	if f.daemon.GetDriver() == config.DriverStalwart {
		return nil
	}
	err := stalwart.TryStart(ctx, f.spec(next, ""), f.resolved(next).GetStalwart())
	if err == nil {
		return nil
	}
	why := diagnosis.Of(err).OrFix("correct that, or leave out --take-over")
	return fmt.Errorf("the agent could not start this Stalwart, so nothing was changed: %s\n  fix: %s", why.Cause, why.Fix)
}

// withFlags returns a copy of an entry with the values that the operator has given.
func withFlags(d *filev1.DaemonConfig, asked setup.Join) *filev1.DaemonConfig {
	d = proto.CloneOf(d)
	d.Storage = cmp.Or(asked.Storage, d.GetStorage())
	d.Stalwart.Admin = cmp.Or(asked.Admin, d.GetStalwart().GetAdmin())
	d.Stalwart.PasswordFile = cmp.Or(asked.PasswordFile, d.GetStalwart().GetPasswordFile())
	return d
}

// save gives the agent another entry for its Stalwart.
func (h Host) save(ctx context.Context, f file, server stalwart.Running, next *filev1.DaemonConfig) error {
	if err := f.noteProcess(ctx, server); err != nil {
		return err
	}
	return h.withoutAgent(ctx, f, func(string) error { return f.replaceDaemon(next) })
}

func planTrust(ctx context.Context, server stalwart.Running, allowed []string) ([]setup.Step, error) {
	var balancers []netip.Addr
	for _, text := range allowed {
		address, err := netip.ParseAddr(text)
		if network, invalid := netip.ParsePrefix(text); invalid == nil && network.IsSingleIP() {
			address, err = network.Addr(), nil
		}
		if err != nil {
			return nil, fmt.Errorf("--trust needs the address of each balancer, not the network %s: each host there could pose as any client"+
				"\n  fix: list the addresses in --balancer", text)
		}
		balancers = append(balancers, address)
	}
	return server.PlanTrust(ctx, balancers, thishost.Addresses())
}

// reachable returns the settings with which a command finds the API of a daemon's running process.
func (f file) reachable(d *filev1.DaemonConfig) *filev1.StalwartConfig {
	section := f.resolved(d).GetStalwart()
	if d.GetDriver() == config.DriverStalwart {
		section.ManagementPort = 0 // it is for new processes, which have it in their environment
	}
	return section
}

func (f file) connect(ctx context.Context, d *filev1.DaemonConfig) (stalwart.Running, error) {
	server, err := stalwart.Connect(ctx, f.reachable(d), f.claims(d))
	if errors.Is(err, admin.ErrRefused) {
		return server, fmt.Errorf("the login of %s is refused by Stalwart\n  fix: name an administrator with its domain, such as admin@example.org, and give its password",
			d.GetStalwart().GetAdmin())
	}
	if err != nil {
		return server, fmt.Errorf("%w\n  fix: Stalwart must run, and serve HTTP at a port for JMAP or at 8080; `stalwart.admin` needs the role Admin", err)
	}
	return server, nil
}

// markProxied sets `proxy_protocol` at the endpoints of d by Stalwart's saved settings.
func (f file) markProxied(ctx context.Context, d *filev1.DaemonConfig) error {
	return stalwart.MarkProxied(ctx, &filev1.DaemonConfig{Stalwart: f.reachable(d), Services: d.GetServices()}, f.claims(d))
}
