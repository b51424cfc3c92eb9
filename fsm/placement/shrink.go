package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
)

// impaired is serviceFacts.worse for that grade.
const impaired = uint8(health.Impaired - health.Good)

// findKept returns, by node, the members that a shrinking pool keeps even if its spread gets worse. These
// are all but the impaired ones that no floor of a zone or another part needs. It is nil if the spread decides.
//
// The grade unknown does not count here. A drain can erase it, and the slot would then move back. The
// rollout still keeps the good nodes that a floor needs.
func (x *choice) findKept(k int) []bool {
	if len(x.pools[k].GetSpread()) == 0 {
		return nil
	}
	o, services := &x.openings[k], x.pools[k].services
	isMember := func(i int) bool { return o.hasSlot[i] && o.refusals[i] == eligible.Yes }
	members := slice.Filter(indexes(len(x.nodes)), isMember)
	if len(members) <= o.got {
		return nil
	}
	var kept []bool
	floors := slice.Map(services, func(s int) *serviceFloors { return x.floors[s].withMembers(x.nodes, isMember) })
	for _, i := range slices.Backward(members) {
		n := &x.nodes[i]
		isImpaired := slices.ContainsFunc(services, func(s int) bool { return x.staysImpaired(n, s) })
		if !isImpaired || slices.ContainsFunc(floors, n.neededInPart) {
			continue
		}
		if kept == nil {
			kept = slices.Clone(o.hasSlot)
		}
		kept[i] = false
		for _, f := range floors {
			f.countMember(n.Node, -1)
		}
	}
	return kept
}

// staysImpaired reports whether a service has a fault that will still be known after its drain. A probe
// that has only just failed is forgotten then, and the spread would take the node back.
func (c *cluster) staysImpaired(n *nodeFacts, s int) bool {
	if n.services[s].worse < impaired {
		return false
	}
	return n.hasLost(s) || health.Runs(node.Report(n.Node, c.services[s].GetName()))
}

// neededInPart reports whether a floor over a part of the nodes would lack a member without this one.
func (n *nodeFacts) neededInPart(floors *serviceFloors) bool {
	parts := floors.of(n.Node)[1:]
	return slices.ContainsFunc(parts, func(at int) bool { return floors.all[at].have <= floors.all[at].least })
}

// isNotKept returns 1 for the nodes that findKept leaves out. A spare costs as much as an impaired member,
// so the rule takes no slot away that the pool still has.
func isNotKept(x *choice, i, k int) int64 { return oneIf(x.kept[k] != nil && !x.kept[k][i]) }
