package placement

import (
	"cmp"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// standIns is the list of stand-ins, which grows from stage to stage: see addStandIns.
type standIns struct {
	*losses
	list    []standIn
	floors  []demands // by service: with the nodes that count for them, stand-ins included
	of      [][]int   // by node: the services for which it stands in
	load    []int     // by node: the number of its services
	failing []standIn // existing stand-ins whose service fails
}

// standIn is one service on a node that has no slot for it.
type standIn struct {
	node, service, pool int
	counted             bool // it serves, and counts for floors
	reason              *v1.Reason
}

// addStandIns chooses the stand-ins. Existing ones stay until their pool is complete again.
// Each lost member gets a stand-in while there are nodes without an exclusive slot. If a
// service is still below its floor, nodes of other pools take it over. If that is not
// enough either, there is a shortage.
func (c *cluster) addStandIns(m *membership, floors map[string]uint32, parts []Part) (*standIns, []*v1.Shortage) {
	s := c.newStandIns(m, floors, parts)
	s.keepNeeded()
	s.replaceMembers()
	return s, s.coverFloors()
}

func (c *cluster) newStandIns(m *membership, floors map[string]uint32, parts []Part) *standIns {
	s := &standIns{losses: c.findLosses(m), floors: c.demands(floors, parts), of: make([][]int, len(c.nodes)), load: make([]int, len(c.nodes))}
	for i := range c.nodes {
		s.load[i] = len(c.nodes[i].GetAssignments())
		s.countNode(i)
	}
	return s
}

// countNode counts a node for the floors of its services.
func (s *standIns) countNode(i int) {
	n := &s.nodes[i]
	for service := range s.services {
		ready, serves := n.ready[service], s.hasSlotFor(i, service) && !n.down && !n.fails[service]
		if !ready && !serves {
			continue
		}
		d := &s.floors[service]
		for _, at := range d.of(n.Node) {
			if ready {
				d.all[at].ready++
			}
			if serves {
				d.all[at].have++
			}
		}
	}
}

// add adds a stand-in and counts it for floors.
func (s *standIns) add(x standIn) {
	x.counted = true
	s.addUncounted(x)
	s.count(x, 1)
}

// addUncounted adds a stand-in that does not serve now.
func (s *standIns) addUncounted(x standIn) {
	s.list = append(s.list, x)
	s.of[x.node] = append(s.of[x.node], x.service)
}

// remove removes a stand-in that was counted.
func (s *standIns) remove(at int) {
	x := s.list[at]
	s.list = slices.Delete(s.list, at, at+1)
	s.of[x.node] = slices.DeleteFunc(s.of[x.node], func(service int) bool { return service == x.service })
	s.count(x, -1)
}

func (s *standIns) count(x standIn, by int) {
	d := &s.floors[x.service]
	for _, at := range d.of(s.nodes[x.node].Node) {
		d.all[at].have += by
		d.all[at].standIns += by
	}
	if record.Assignment(s.nodes[x.node].Node, s.services[x.service].GetName()) == nil {
		s.load[x.node] += by
	}
}

// standsInFor returns the question whether a node may start a service as a stand-in.
func (s *standIns) standsInFor(i, service int) eligible.Ask {
	return eligible.Ask{Node: s.nodes[i].host, Service: s.services[service], MayNotStandIn: s.mayNotStandIn(i)}
}

// mayNotStandIn reports whether a pool of the node does not allow it to stand in elsewhere.
func (s *standIns) mayNotStandIn(i int) bool {
	return slices.ContainsFunc(s.slots[i], func(k int) bool { return s.pools[k].StandIn != nil && !s.pools[k].GetStandIn() })
}

// reaches reports whether a node can reach the mailboxes that a pool serves with a
// service.
func (s *standIns) reaches(i, k, service int) bool {
	return s.nodes[i].host.Reaches(s.pools[k].rules, s.services[service])
}

// messages returns the stand-ins, sorted by node, then service.
func (s *standIns) messages() []*v1.StandIn {
	sorted := slices.SortedFunc(slices.Values(s.list), func(a, b standIn) int {
		return cmp.Or(Compare(s.nodes[a.node].GetId(), s.nodes[b.node].GetId()),
			cmp.Compare(s.services[a.service].GetName(), s.services[b.service].GetName()))
	})
	var out []*v1.StandIn
	for _, x := range sorted {
		out = append(out, &v1.StandIn{
			Pool: s.pools[x.pool].GetName(), Service: s.services[x.service].GetName(), Node: s.nodes[x.node].GetId(), Reason: x.reason,
		})
	}
	return out
}
