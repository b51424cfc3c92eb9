// Package onlynode owns the rule that a written `floor: 0` gives up the only node of a service.
// Rollouts, plans and the check of a stop share it. It is pure, and must not know who asks.
package onlynode

import (
	"roster/internal/health"
	"roster/internal/lookup"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// MayLeave reports whether some mailboxes may lose their last nodes without further consent. floor is
// that of their service, and leaves chooses the nodes.
//
// A floor says nothing about single stores or disks. So the answer is no for local mailboxes, and if the
// service has another node or store.
func MayLeave(g health.Group, floor *storev1.FloorInForce, nodes []*v1.Node, leaves func(*v1.Node) bool) bool {
	// The floor in force is also 0 while a higher one was never reached.
	writtenZero := floor != nil && floor.GetTarget() == 0
	if !writtenZero || g.Store == lookup.Local {
		return false
	}
	for _, n := range nodes {
		givenUp := leaves(n) && g.MayBeIn(health.GroupOf(n, g.Service))
		if has(n, g.Service) && !givenUp {
			return false
		}
	}
	return true
}

// Drained reports whether an operator or a maintenance drains a node.
func Drained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// has reports whether a node is one of a service's nodes. One that is down counts while it has its
// slot. A start that never worked does not count.
func has(n *v1.Node, service string) bool {
	a := lookup.Assignment(n, service)
	if a.GetWanted() != v1.Wanted_WANTED_SERVING || lookup.Unplaced(n, service) {
		return false
	}
	if !lookup.Live(n) {
		return !a.GetStandIn()
	}
	return health.WasReady(n, service)
}
