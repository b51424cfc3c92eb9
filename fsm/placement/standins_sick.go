package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
)

// coverSickMembers lets nodes that still have a service stand in for sick members, if a floor needs
// them. Beside a working node, a start waits until such a member counts as lost. These
// stand-ins start nothing, so they do not wait.
func (s *standIns) coverSickMembers(service int, d *serviceFloors) {
	sick := s.sickMembers(service)
	if len(sick) == 0 {
		return
	}
	servers := d.withMembers(nil, nil) // the floors count a shared server once
	sick = slices.DeleteFunc(sick, func(m lostMember) bool { return !servers.addsServer(s.nodes[m.node].Node) })
	for _, m := range sick {
		d.countMember(s.nodes[m.node].Node, -1)
	}
	covered := map[int]bool{} // by node
	for _, at := range d.short() {
		inFloor := func(i int) bool { return slices.Contains(d.of(s.nodes[i].Node), at) }
		for _, from := range sick {
			if !d.isShort(at) || covered[from.node] || !inFloor(from.node) {
				continue
			}
			if best := s.bestWithoutStart(service, from, inFloor); best != nil {
				why := s.forFloorReason(service, &d.all[at], noNode, best)
				reasons.With(why, reasons.New(reasons.ServiceCheckFails, "service", s.services[service].GetName(), "node", s.nodes[from.node].GetId()))
				s.add(standIn{node: best.node, service: service, pool: from.pool, counted: true, reason: why})
				d.countStandIn(s.nodes[best.node].Node, 1)
				covered[from.node] = true
			}
		}
	}
	// A member that is not lost yet does not cause a shortage.
	for _, m := range sick {
		d.countMember(s.nodes[m.node].Node, 1)
	}
}

// sickMembers returns the members whose check fails, and that do not count as lost yet.
func (s *standIns) sickMembers(service int) (all []lostMember) {
	for _, k := range s.poolsWith[service] {
		for _, i := range s.members[k] {
			n := &s.nodes[i]
			if n.host.Ready[service] || !n.mayServe(service) {
				continue
			}
			name := s.services[service].GetName()
			sick := health.Runs(node.Report(n.Node, name)) && health.Of(n.Node, name).Sick
			if sick && !slices.ContainsFunc(all, func(m lostMember) bool { return m.node == i }) {
				all = append(all, lostMember{i, k})
			}
		}
	}
	return all
}

// bestWithoutStart returns the best healthy stand-in for a member among the nodes that serve or drain
// a service, or nil. The end of a drain must not change the choice, so a service that starts counts too.
func (s *standIns) bestWithoutStart(service int, from lostMember, inFloor func(i int) bool) (best *candidate) {
	for i := range s.nodes {
		n := &s.nodes[i]
		if n.services[service].assigned == absent || health.Of(n.Node, s.services[service].GetName()).Sick ||
			s.standInRefusal(i, service) != eligible.Yes || !s.reaches(i, from.pool, service) || !inFloor(i) {
			continue
		}
		if r := s.rank(from.node, i, []int{service}); best == nil || r.compare(&best.rank) < 0 {
			best = &candidate{node: i, rank: r}
		}
	}
	return best
}
