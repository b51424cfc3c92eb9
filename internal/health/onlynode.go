package health

import (
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// OnlyNodeMayLeave reports whether some mailboxes may lose their last nodes without further consent, since
// the operator has written `floor: 0`. floor is that of their service, and leaves chooses the nodes.
//
// A floor says nothing about single stores or disks. So the answer is no for local mailboxes, and if the
// service has another node or store.
func OnlyNodeMayLeave(g Group, floor *storev1.FloorInForce, nodes []*v1.Node, leaves func(*v1.Node) bool) bool {
	// The floor in force is also 0 while a higher one was never reached.
	writtenZero := floor != nil && floor.GetTarget() == 0
	if !writtenZero || g.Store == node.Local {
		return false
	}
	for _, n := range nodes {
		givenUp := leaves(n) && g.MayBeIn(GroupOf(n, g.Service))
		if hasService(n, g.Service) && !givenUp {
			return false
		}
	}
	return true
}

// hasService reports whether a node is one of a service's nodes. One that is down counts while it has its
// slot. A start that never worked does not count.
func hasService(n *v1.Node, service string) bool {
	a := node.Assignment(n, service)
	if a.GetWanted() != v1.Wanted_WANTED_SERVING || node.Unplaced(n, service) {
		return false
	}
	if !node.Live(n) {
		return !a.GetStandIn()
	}
	return node.WasReady(n, service)
}
