package rollout

import (
	"slices"
	"time"

	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Clients dial the balancer. So a node that is ready does not replace another one if a balancer cannot use it,
// or does not know it.

// Balancer is what a renderer's last report says about its balancer.
type Balancer struct {
	Name     string
	Unusable []*v1.UnusableServers
	// HasOldConfig is true if it may not know the services that have started after ConfigTime. That may be zero.
	HasOldConfig bool
	ConfigTime   time.Time
}

// cannotUse reports whether the balancer has found a service on a node unusable.
func (b Balancer) cannotUse(n *v1.Node, service string) bool {
	return slices.ContainsFunc(b.Unusable, func(u *v1.UnusableServers) bool {
		return u.GetService() == service && slices.Contains(u.GetNodes(), n.GetId())
	})
}

// surelyUses reports whether nothing says that the balancer lacks a service on a node.
func (b Balancer) surelyUses(n *v1.Node, service string) bool {
	isUnknown := b.HasOldConfig && !node.Assignment(n, service).GetChangeTime().AsTime().Before(b.ConfigTime)
	return !isUnknown && !b.cannotUse(n, service)
}

// SpareBalancers takes the drains out of a wave that would leave a balancer without a node for a service, and
// reports whether it took any. It holds no repair, and no work on a node that the balancer cannot use either.
func (s *Step) SpareBalancers(view View, balancers []Balancer) bool {
	isFaulty := func(b Balancer) bool { return b.HasOldConfig || len(b.Unusable) > 0 }
	if !slices.ContainsFunc(balancers, isFaulty) {
		return false
	}
	return s.holdDrains(view, func(m *v1.Move, leaving *v1.Node, earlier []*v1.Move) *v1.Reason {
		if m.GetCause() == v1.Cause_CAUSE_REPAIR {
			return nil
		}
		return strands(leaving, m.GetService(), replacements(leaving, m.GetService(), earlier, view.Nodes), balancers)
	})
}

// strands returns why a balancer needs a node beside the remaining ones, or nil.
func strands(leaving *v1.Node, service string, remaining []*v1.Node, balancers []Balancer) *v1.Reason {
	if len(remaining) == 0 { // the operator has allowed that
		return nil
	}
	for _, b := range balancers {
		hasAnother := slices.ContainsFunc(remaining, func(n *v1.Node) bool { return b.surelyUses(n, service) })
		if !hasAnother && !b.cannotUse(leaving, service) {
			return reasons.New(reasons.BalancerHolds, "node", leaving.GetId(), "service", service, "name", b.Name, "old_config", reasons.Flag(b.HasOldConfig))
		}
	}
	return nil
}
