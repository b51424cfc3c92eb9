package placement

import (
	"cmp"
	"maps"
	"slices"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// target returns the members of all pools, and the pools that lack members.
func (m *membership) target() *Target {
	t, r := &Target{}, m.newSlotReasons()
	for _, k := range m.fileOrder {
		pool, o := &m.pools[k], &m.openings[k]
		wanted := pool.wanted(o)
		t.Sizes = append(t.Sizes, PoolSize{pool.GetName(), uint32(wanted), uint32(o.got), kind(pool.Pool) != byCount})
		if o.got < wanted && pool.GetMin() > 0 {
			t.Shortages = append(t.Shortages, &v1.Shortage{
				Pool: pool.GetName(), Wanted: uint32(wanted), Got: uint32(o.got), Reason: m.shortageReason(k, wanted),
			})
		}
		slots := make([]v1.Slot, len(m.members[k])) // one allocation
		t.Slots = slices.Grow(t.Slots, len(slots))
		for at, i := range m.sortedByID(m.members[k]) {
			s := &slots[at]
			s.Pool, s.Node, s.Reason = pool.GetName(), m.nodes[i].GetId(), r.reason(i, k)
			t.Slots = append(t.Slots, s)
		}
	}
	return t
}

// wanted returns the number of members that a pool should have. A pool with fewer members
// has a shortage, unless its min is 0.
func (p *poolFacts) wanted(o *opening) int {
	switch kind(p.Pool) {
	case byCount:
		return o.wanted
	case byWeight:
		return max(o.wanted, int(p.GetMin()))
	}
	return max(o.got, int(p.GetMin()))
}

// Wanted returns the services that the slots give to each node, as result[node][service] =
// pool. If several pools give a node the same service, an exclusive pool comes before shared
// ones. Among shared pools, the one with the highest priority comes first, then the first in
// the file. The nodes of a pool share one map, so callers must not change the result.
func (t *Target) Wanted(top *v1.Topology) map[string]map[string]string {
	if t == nil {
		return nil
	}
	sets, order := map[string]map[string]string{}, map[string]int{}
	pools, _, _ := inOrder(top.GetPools())
	for k, p := range pools {
		sets[p.GetName()], order[p.GetName()] = map[string]string{}, k
		for _, service := range p.GetServices() {
			sets[p.GetName()][service] = p.GetName()
		}
	}
	wanted := make(map[string]map[string]string, len(t.Slots))
	for _, s := range t.Slots {
		set := maps.Clone(wanted[s.GetNode()])
		if set == nil {
			wanted[s.GetNode()] = sets[s.GetPool()]
			continue
		}
		wanted[s.GetNode()] = set
		for service := range sets[s.GetPool()] {
			if first, there := set[service]; !there || order[s.GetPool()] < order[first] {
				set[service] = s.GetPool()
			}
		}
	}
	return wanted
}

// StandInServices returns the services that each node runs as a stand-in, as
// result[node][service] = pool. None of these services is in Wanted.
func (t *Target) StandInServices() map[string]map[string]string {
	standIns := map[string]map[string]string{}
	if t == nil {
		return standIns
	}
	for _, l := range t.StandIns {
		set := standIns[l.GetNode()]
		if set == nil {
			set = map[string]string{}
			standIns[l.GetNode()] = set
		}
		set[l.GetService()] = l.GetPool()
	}
	return standIns
}

// standInMessages returns the stand-ins, sorted by node, then service.
func (c *cluster) standInMessages(list []standIn) []*v1.StandIn {
	sorted := slices.SortedFunc(slices.Values(list), func(a, b standIn) int {
		return cmp.Or(Compare(c.nodes[a.node].GetId(), c.nodes[b.node].GetId()),
			cmp.Compare(c.services[a.service].GetName(), c.services[b.service].GetName()))
	})
	return slice.Map(sorted, func(x standIn) *v1.StandIn {
		return &v1.StandIn{
			Pool: c.pools[x.pool].GetName(), Service: c.services[x.service].GetName(), Node: c.nodes[x.node].GetId(), Reason: x.reason,
		}
	})
}
