// Package proxyheader plans how the daemons of a host get ports that take the PROXY header from the balancers.
// The ports without it stay, so no client fails meanwhile. The package owns the choice of those ports, the order
// of the steps, and the change of the agent's config. It must not know one mail server.
//
// Begin reading at Plan, which an operator confirms. A Keeper makes the same changes by itself where that is safe.
package proxyheader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"

	"google.golang.org/protobuf/proto"

	"roster/agent/callers"
	"roster/agent/config"
	"roster/agent/mailserver/setup"
	"roster/internal/mail/trust"
	filev1 "roster/proto/roster/file/v1"
)

// Plan returns the steps that are still needed for the agent with the config at path. It changes nothing.
// balancers replace those of the config, unless they are empty. The hosts that have joined as a balancer count too.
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
	heard, err := callers.Load(resolved.Dir)
	if err != nil {
		return plan, err
	}
	joined, _ := heard.Now()
	for i, d := range resolved.Daemons {
		steps, err := planDaemon(ctx, d, next.GetDaemons()[i], config.Balancers(next.GetBalancer(), joined.Balancers))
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
	t, needsPorts := targetOf(d)
	if !needsPorts {
		return nil, nil
	}
	balancers, err := addressesOf(allowed)
	if err != nil {
		return nil, err
	}
	state, err := t.state(ctx)
	if err != nil {
		return nil, err
	}
	if len(balancers)+len(state.Balancers) == 0 {
		return nil, errors.New("the agent knows no balancer" + nameBalancers)
	}
	change, err := t.plan(ctx, state, balancers)
	if err != nil {
		return nil, err
	}
	return change.steps, addEndpoints(written, t.unclaimed(), change.version)
}

const nameBalancers = "\n  fix: give the address of each balancer with --balancer; one that keeps the clients' addresses " +
	"needs no header, and belongs into `balancer.health_checks` in the agent's config"

func addressesOf(allowed []string) (all []netip.Addr, _ error) {
	for _, text := range allowed {
		network, valid := trust.Network(text)
		if !valid || !network.IsSingleIP() {
			return nil, fmt.Errorf("%s is not one address, and each host there could pose as any client"+nameBalancers, text)
		}
		all = append(all, network.Addr())
	}
	return all, nil
}
