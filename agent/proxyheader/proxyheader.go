// Package proxyheader plans how the daemons of a host get ports that take the PROXY header from the balancers.
// The ports without it stay, so no client fails meanwhile. The package owns the choice of those ports, the order
// of the steps, and the change of the agent's config. It must not know one mail server. Begin reading at Plan.
package proxyheader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/agent/mailserver/setup"
	"roster/internal/mail/trust"
	"roster/internal/slice"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// opensWithin is how long a daemon may take to open its new ports after a reload.
const opensWithin = 30 * time.Second

// Plan returns the steps that are still needed for the agent with the config at path. It changes nothing.
// balancers replace those of the config, unless they are empty.
func Plan(ctx context.Context, path string, balancers []string) (plan setup.Plan, _ error) {
	file, err := config.ReadFile(path)
	if err != nil {
		return plan, err
	}
	next := proto.CloneOf(file.Content)
	if len(balancers) > 0 {
		next.Balancer = cmp.Or(next.GetBalancer(), &filev1.BalancerConfig{Listen: config.UsualBalancerPort})
		next.Balancer.Allow = balancers
	}
	resolved := file.Resolve(next)
	for i, d := range resolved.Daemons {
		steps, err := planDaemon(ctx, d, next.GetDaemons()[i], next.GetBalancer().GetAllow())
		if err != nil {
			return setup.Plan{}, fmt.Errorf("daemon %s: %w", config.NameOf(d), err)
		}
		plan.Steps = append(plan.Steps, steps...)
	}
	if !proto.Equal(next, file.Content) {
		plan.Add("Write the balancers and the new ports into "+path+". A running agent reads that file again.", func(context.Context) error {
			if err := file.Replace(next); err != nil {
				return err
			}
			return reloadAgent(resolved.Dir)
		})
	}
	return plan, nil
}

// planDaemon returns the steps for one daemon. It adds the new endpoints to written, the daemon's entry in the file.
func planDaemon(ctx context.Context, d, written *filev1.DaemonConfig, allowed []string) ([]setup.Step, error) {
	claims := config.Claims(config.Config{Daemons: []*filev1.DaemonConfig{d}}, nil).GetServices()
	spec := daemon.Spec{Name: config.NameOf(d), Services: claims}
	opener, can := mailserver.As[mailserver.HeaderOpener](known.Server(mailserver.Daemon{Config: d, Spec: spec}))
	ports := portsFor(claims)
	if !can || len(ports) == 0 {
		return nil, nil
	}
	if len(config.Commands(d)["apply"]) > 0 {
		return nil, errors.New("its command `apply` would not open and close the new ports\n  fix: add them yourself, as docs/operate/traffic.md says")
	}
	balancers, err := addressesOf(allowed)
	if err != nil {
		return nil, err
	}
	change, err := opener.PlanHeader(ctx, mailserver.HeaderWish{Ports: ports, Balancers: balancers})
	if err != nil {
		return nil, err
	}
	added := addEndpoints(written, ports, change.Version)
	if err := checkFree(ports, added, len(change.Edits) > 0); err != nil {
		return nil, err
	}
	steps := slices.Concat(change.Guard, change.Edits)
	runs := len(listening(spec.Endpoints(nil))) > 0
	if runs && (len(change.Edits) > 0 || closedPort(ports) != 0) {
		steps = append(steps, setup.Step{Text: change.Reload.Text, Do: func(ctx context.Context) error {
			if err := change.Reload.Do(ctx); err != nil {
				return err
			}
			return awaitOpen(ctx, ports)
		}})
	}
	return steps, nil
}

func addressesOf(allowed []string) (all []netip.Addr, _ error) {
	const fix = "\n  fix: give the address of each balancer with --balancer; one that keeps the clients' addresses " +
		"needs no header, and belongs into `balancer.health_checks` in the agent's config"
	if len(allowed) == 0 {
		return nil, errors.New("the agent's config names no balancer" + fix)
	}
	for _, text := range allowed {
		network, valid := trust.Network(text)
		if !valid || !network.IsSingleIP() {
			return nil, fmt.Errorf("%s is not one address, and each host there could pose as any client"+fix, text)
		}
		all = append(all, network.Addr())
	}
	return all, nil
}

// listening returns the ports of some endpoints that are open.
func listening(endpoints []*v1.Endpoint) []uint32 {
	all, _ := sockets.All(sockets.Listening) // without the list, no port counts as open
	open := slice.Filter(endpoints, func(e *v1.Endpoint) bool { return len(sockets.Among(all, []*v1.Endpoint{e})) > 0 })
	return slice.Map(open, (*v1.Endpoint).GetPort)
}

// closedPort returns the first of some ports that is not open, or 0.
func closedPort(ports []mailserver.HeaderPort) uint32 {
	open := listening(slice.Map(ports, endpointAt))
	for _, p := range ports {
		if !slices.Contains(open, p.Number) {
			return p.Number
		}
	}
	return 0
}

func awaitOpen(ctx context.Context, ports []mailserver.HeaderPort) error {
	ctx, cancel := context.WithTimeout(ctx, opensWithin)
	defer cancel()
	for closedPort(ports) != 0 {
		if !pause.For(ctx, 100*time.Millisecond) {
			return fmt.Errorf("the daemon has not opened port %d; its log has the cause", closedPort(ports))
		}
	}
	return nil
}
