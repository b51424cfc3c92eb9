package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/record"
	"roster/proto/reasons"
)

// endDrains lets nodes that still drain a service stand in for sick members, if its floor needs them.
// A start waits until such a member counts as lost, since the whole store may be down. The end of a
// drain starts nothing, so it does not wait.
func (s *standIns) endDrains(service int, d *serviceFloors) {
	name, all := s.services[service].GetName(), &d.all[0]
	sick := s.sickMembers(service)
	for _, from := range sick {
		if all.have-len(sick) >= all.least {
			return
		}
		if i := s.drainsWell(service, from.pool); i != noNode {
			why := s.forFloorReason(service, all, noNode, &candidate{node: i, rank: s.rank(from.node, i, []int{service})})
			reasons.With(why, reasons.New(reasons.ServiceCheckFails, "service", name, "node", s.nodes[from.node].GetId()))
			s.add(standIn{node: i, service: service, pool: from.pool, counted: true, reason: why})
			d.countStandIn(s.nodes[i].Node, 1)
		}
	}
}

// sickMembers returns the members whose check fails, and that do not count as lost yet.
func (s *standIns) sickMembers(service int) (all []lostMember) {
	for _, k := range s.poolsWith[service] {
		for _, i := range s.members[k] {
			n := &s.nodes[i]
			if !n.host.Ready[service] && !n.hasLost(service) && record.CheckFailed(record.Report(n.Node, s.services[service].GetName())) &&
				!slices.ContainsFunc(all, func(m lostMember) bool { return m.node == i }) {
				all = append(all, lostMember{i, k})
			}
		}
	}
	return all
}

// drainsWell returns a node that drains a service, passes its check, and may stand in for pool k. It may return noNode.
func (s *standIns) drainsWell(service, k int) int {
	for i := range s.nodes {
		n := &s.nodes[i]
		if n.services[service].assigned == draining && !record.FailsOrDrainsSick(record.Report(n.Node, s.services[service].GetName())) &&
			s.standInRefusal(i, service) == eligible.Yes && s.reaches(i, k, service) {
			return i
		}
	}
	return noNode
}
