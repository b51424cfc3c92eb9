package fsm

import (
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// keepServices records what each node serves, when the schema rises to the sixth. From then on, some unsafe
// nodes get no clients. That rule must not take the clients of a node that has them already.
func (d *draft) keepServices() {
	for _, before := range d.nodes.list() {
		if services := servedBy(before); len(services) > 0 {
			after := node.Copy(before)
			after.KeptServices = services
			d.putNode(before, after)
		}
	}
}

// servedBy returns the placed services of a node, sorted. A drained node no longer shows what it served, so
// all its services count. It may be drained for the upgrade itself.
func servedBy(n *v1.Node) []string {
	isDrained := n.GetSettings().GetDrain() != nil
	claimed := slice.Map(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName)
	return slice.Filter(claimed, func(service string) bool {
		return !node.Unplaced(n, service) && (isDrained || node.Assignment(n, service) != nil)
	})
}
