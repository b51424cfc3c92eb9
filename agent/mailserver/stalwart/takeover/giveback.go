package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"roster/agent/callers"
	"roster/agent/config"
	"roster/agent/host/formerunit"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart"
	v1 "roster/proto/roster/v1"
)

// undoByHand names the settings that stalwart.Leave undoes.
const undoByHand = "in Stalwart, delete each rule of `allowedEndpoints` that closes a service which you need. " +
	"On the last node that you give back, also set `pushShardsTotal` to 1"

// PlanGiveBack implements agent.PlanGiveBack. The plan is empty if the agent does not run Stalwart itself.
func (h Host) PlanGiveBack(path string) (plan setup.Plan, err error) {
	f, err := readFile(path)
	if err != nil || f.daemon.GetDriver() != config.DriverStalwart {
		return plan, err
	}
	unit := f.daemon.GetStalwart().GetUnit()
	if unit == "" {
		return plan, fmt.Errorf("this Stalwart was not taken over from a unit\n  fix: install a unit, and name it as `stalwart.unit` in %s", path)
	}
	state := hosttool.Unit(unit, "LoadState", "UnitFileState")
	if state["LoadState"] != "loaded" {
		return plan, fmt.Errorf("systemd cannot load %s\n  fix: see `systemctl status %[1]s`", unit)
	}
	changes := strings.Join(describe(f.daemon, givenBack(f.daemon)), "; ")
	var left error
	plan.Undone = func() error { return left }
	plan.Add(fmt.Sprintf("Let %s run Stalwart again, and write into %s: %s.", unit, path, changes), func(ctx context.Context) error {
		return h.withoutAgent(ctx, f, func(instance string) error {
			stopped, err := stalwart.Leave(ctx, f.spec(f.daemon, instance), f.resolved(f.daemon).GetStalwart())
			if errors.Is(err, stalwart.ErrSettingsLeft) {
				left = fmt.Errorf("%w\n  fix: %s", err, undoByHand)
			} else if err != nil {
				return err
			}
			return f.handToUnit(context.WithoutCancel(ctx), stopped) // Stalwart may be down now
		})
	})
	plan.Notes = []string{
		"If Roster has started the running process, the unit replaces it, and its sessions end. Push pauses if this node sends it. " +
			"To avoid both, drain the node first. A stopped Stalwart starts when you undrain the node.",
		"The node stays in the cluster. Its Stalwart runs all tasks again, and sends pushes itself. The last node resets `pushShardsTotal`.",
	}
	if state["UnitFileState"] == "disabled" {
		plan.Advice = []string{"The unit does not start at a boot. Run `systemctl enable " + unit + "`."}
	}
	return plan, nil
}

// handToUnit writes the config last. So after a failure, the agent runs Stalwart as before.
func (f file) handToUnit(ctx context.Context, stopped bool) error {
	unit := f.daemon.GetStalwart().GetUnit()
	err := formerunit.Named(unit).Unblock(ctx)
	if stopped {
		err = errors.Join(err, formerunit.Systemctl(ctx, "start", unit))
	}
	if err != nil {
		return err
	}
	next := givenBack(f.daemon)
	if f.knowsBalancers() { // Stalwart goes on trusting them, and only the config can say that now
		NoteProcess(ctx, f.Path)
		for _, s := range next.GetServices() {
			for _, e := range s.GetEndpoints() {
				e.ProxyProtocol = cmp.Or(e.GetProxyProtocol(), v1.ProxyProtocol_PROXY_PROTOCOL_V2)
			}
		}
	}
	return f.replaceDaemon(next)
}

// knowsBalancers reports whether the agent has heard of a host that has joined as a balancer.
func (f file) knowsBalancers() bool {
	known, _ := callers.Load(f.dataDir()) // a damaged file names none
	joined, _ := known.Now()
	return len(joined.Balancers) > 0
}
