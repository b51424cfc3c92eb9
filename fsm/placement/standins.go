package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// standIn is one service on a node that has no slot for it.
type standIn struct {
	node, service, pool int
	counted             bool // it serves, and counts for floors
	reason              *v1.Reason
}

// standIns is the list of stand-ins while one stage adds to it.
type standIns struct {
	*losses
	list []standIn
	of   map[int][]int // by node: the services for which it stands in
}

// newStandIns returns a list that begins with the result of the previous stage.
func (l *losses) newStandIns(before []standIn) *standIns {
	s := &standIns{losses: l, list: slices.Clip(before), of: map[int][]int{}}
	for _, x := range before {
		s.of[x.node] = append(s.of[x.node], x.service)
	}
	return s
}

func (s *standIns) add(x standIn) {
	s.list = append(s.list, x)
	s.of[x.node] = append(s.of[x.node], x.service)
}

func (s *standIns) remove(at int) {
	x := s.list[at]
	s.list = slices.Delete(s.list, at, at+1)
	s.of[x.node] = slices.DeleteFunc(s.of[x.node], func(service int) bool { return service == x.service })
}

// standInRefusal returns why a node may not stand in with a service for a floor, or Yes.
func (s *standIns) standInRefusal(i, service int) eligible.Code {
	if s.hasSlotFor(i, service) || slices.Contains(s.of[i], service) {
		return plannedElsewhere
	}
	ask := s.standsInFor(i, service)
	ask.IgnoreBackoff = s.mayTryAgain(i, service)
	return s.rules.Start(ask)
}

// standsInFor builds the eligible.Ask for node i as a stand-in for a service.
func (m *membership) standsInFor(i, service int) eligible.Ask {
	return eligible.Ask{Node: m.nodes[i].host, Service: m.services[service], MayNotStandIn: m.mayNotStandIn(i)}
}

// mayNotStandIn reports whether a pool of the node does not allow it to stand in elsewhere.
func (m *membership) mayNotStandIn(i int) bool {
	return slices.ContainsFunc(m.slots[i], func(k int) bool { return m.pools[k].StandIn != nil && !m.pools[k].GetStandIn() })
}

// reaches reports whether node i can access the mailboxes of a service in pool k.
func (c *cluster) reaches(i, k, service int) bool {
	return c.nodes[i].host.Reaches(c.pools[k].rules, c.services[service])
}

// reachedPools returns the pools with a service whose mailboxes a node can reach.
func (c *cluster) reachedPools(i, service int) []int {
	return slice.Filter(c.poolsWith[service], func(k int) bool { return c.reaches(i, k, service) })
}

// floorsWithStandIns returns the floors of a service, with the members and stand-ins that serve it.
func (s *standIns) floorsWithStandIns(service int) *serviceFloors {
	d := s.floors[service].withMembers(s.nodes, func(i int) bool { return s.hasSlotFor(i, service) && s.nodes[i].mayServe(service) })
	for _, x := range s.list {
		if x.service == service && x.counted && !s.keepsClientsWaiting(x) && d.addsServer(s.nodes[x.node].Node) {
			d.countStandIn(s.nodes[x.node].Node, 1)
		}
	}
	return d
}

// keepsClientsWaiting reports whether a stand-in is late to start, while one of its floors has no ready node.
func (s *standIns) keepsClientsWaiting(x standIn) bool {
	n, d := s.nodes[x.node].Node, &s.floors[x.service]
	hasNoNode := func(at int) bool { return d.all[at].ready == 0 }
	return health.StartIsInDoubt(n, d.service, s.now) && slices.ContainsFunc(d.of(n), hasNoNode)
}
