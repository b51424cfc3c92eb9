package placement

import (
	"maps"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/location"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// emptyPlace is a value of a spread key without a member, beside one that has several.
type emptyPlace struct {
	name string
	// free are the nodes there that fit the pool, and that no other pool needs. There is at least one.
	free []int
}

// emptyPlaces returns the empty places of pool k, sorted by level and name.
func (c *cluster) emptyPlaces(k int, isMember, isFree func(i int) bool) (all []emptyPlace) {
	keys := c.pools[k].GetSpread()
	for level, key := range keys {
		members, free, crowded := map[string]int{}, map[string][]int{}, map[string]bool{}
		around := func(i int) string { return spreadValue(c.nodes[i].Node, keys, level-1) }
		for i := range c.nodes {
			place := spreadValue(c.nodes[i].Node, keys, level)
			_, hasLabel := location.Label(c.nodes[i].Node, key)
			if isMember(i) {
				members[place]++
			} else if hasLabel && isFree(i) {
				free[place] = append(free[place], i)
			}
			if members[place] > 1 {
				crowded[around(i)] = true
			}
		}
		for _, place := range slices.Sorted(maps.Keys(free)) {
			if members[place] == 0 && crowded[around(free[place][0])] {
				all = append(all, emptyPlace{placeName(keys, place), free[place]})
			}
		}
	}
	return all
}

// fillEmptyPlaces improves a choice in which members have kept their slots. A host may stay down for weeks,
// and a region must not be without a node for so long. So the best free node of each empty place competes
// with the members of its pool. No other node changes its pool.
func (x *choice) fillEmptyPlaces(members []int) (*choice, []int) {
	if !x.keep {
		return x, members
	}
	pools, found := slices.Clone(members), false
	for _, k := range x.group {
		if len(x.pools[k].GetSpread()) == 0 || x.othersWantMember(k, members) {
			continue
		}
		isMember := func(i int) bool { return pools[i] == k }
		isFree := func(i int) bool { return pools[i] == noPool && isAvailable(x.openings[k].refusals[i]) }
		for _, place := range x.emptyPlaces(k, isMember, isFree) {
			pools[x.cheapestOf(place.free, k)], found = k, true
		}
	}
	if !found {
		return x, members
	}
	with := *x
	with.keep, with.openings = false, slices.Clone(x.openings)
	for _, k := range x.group {
		with.openings[k].refusals = onlyFor(k, pools, x.openings[k].refusals)
	}
	better, _ := with.cheapest() // the first choice is still possible
	return &with, better
}

// othersWantMember reports whether a pool with room could take a member of pool k. If that member became free
// during a rollout, the target would change.
func (x *choice) othersWantMember(k int, members []int) bool {
	for _, other := range x.group {
		o := &x.openings[other]
		hasRoom := o.got < o.wanted || kind(x.pools[other].Pool) == byAll
		isWanted := func(i int) bool { return members[i] == k && isAvailable(o.refusals[i]) }
		if other != k && hasRoom && slices.ContainsFunc(indexes(len(members)), isWanted) {
			return true
		}
	}
	return false
}

// cheapestOf returns the first of some nodes that costs least as a member of pool k.
func (x *choice) cheapestOf(nodes []int, k int) int {
	return slices.MinFunc(nodes, func(a, b int) int {
		first, second := x.memberCost(a, k), x.memberCost(b, k)
		return slices.Compare(first[:], second[:])
	})
}

// onlyFor returns refusals that leave pool k only its nodes in pools.
func onlyFor(k int, pools []int, refusals []eligible.Code) []eligible.Code {
	refusals = slices.Clone(refusals)
	for i, r := range refusals {
		if pools[i] == k {
			refusals[i] = eligible.Yes
		} else if r == eligible.Yes {
			refusals[i] = plannedElsewhere
		}
	}
	return refusals
}

// maxExplained limits the nodes of an empty place that its reason names. Each may need a further choice.
const maxExplained = 3

// EmptyPlaces names the values of spread keys in which a pool has no node now, although it has several in
// another one. Only places count that have a node which fits the pool, and which no other pool needs. The details
// say why those nodes have no slot. If the target gives one of them a slot, it is the argument `node`.
func EmptyPlaces(v View) (all []*v1.Reason) {
	if !slices.ContainsFunc(v.Topology.GetPools(), func(p *v1.Pool) bool { return len(p.GetSpread()) > 0 }) {
		return nil
	}
	c, err := newCluster(v)
	if err != nil {
		return nil
	}
	m := c.chooseMembers()
	for _, k := range m.fileOrder {
		isMember := func(i int) bool { return m.servesNow(i, k) }
		isFree := func(i int) bool { return m.couldJoin(i, k) }
		for _, place := range m.emptyPlaces(k, isMember, isFree) {
			all = append(all, m.emptyPlaceReason(k, place))
		}
	}
	return all
}

// servesNow reports whether node i is in pool k already. The record does not show a shared slot whose services
// the node has from another pool.
func (m *membership) servesNow(i, k int) bool {
	n := &m.nodes[i]
	return n.hasSlot[k] || m.hasSlot(i, k) && n.unassigned(m.pools[k].services) == 0
}

// couldJoin reports whether node i fits pool k, and no other pool needs it. A node in backoff may be in
// another pool only for that reason.
func (m *membership) couldJoin(i, k int) bool {
	r := m.openings[k].refusals[i]
	needsIt := func(other int) bool { return other != k && other < m.exclusive && kind(m.pools[other].Pool) != byAll }
	isNeeded := k < m.exclusive && r != eligible.FailedLately && slices.ContainsFunc(m.slots[i], needsIt)
	return (countsForSize(r) || r == eligible.Drained) && !isNeeded
}

func (m *membership) emptyPlaceReason(k int, place emptyPlace) *v1.Reason {
	r := reasons.New(reasons.SpreadPlaceEmpty, "pool", m.pools[k].GetName(), "place", place.name)
	if planned := slice.Filter(place.free, func(i int) bool { return m.hasSlot(i, k) }); len(planned) > 0 {
		r.Args["node"] = m.nodes[planned[0]].GetId()
		return r
	}
	for _, i := range place.free[:min(len(place.free), maxExplained)] {
		why := (&explainer{m, i}).notMember(k)
		if !slices.ContainsFunc(r.GetDetails(), func(d *v1.Reason) bool { return reasons.Key(d) == reasons.Key(why) }) {
			reasons.With(r, why)
		}
	}
	return r
}
