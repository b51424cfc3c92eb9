package placement

import "slices"

// membership has the members of all pools.
type membership struct {
	*cluster
	// openings and choices hold the inputs from which each pool's members were chosen.
	openings []opening
	choices  []*choice
	chosen   [][]int // by pool and then node: the pool that the choice gave to the node, or noPool
	slots    [][]int // by node: its pools; the exclusive one comes first
	members  [][]int // by pool: the nodes with a slot
	// reserved lists, by pool, the failed nodes whose slots stay reserved for them. Each
	// list is sorted. slots and members include these nodes too.
	reserved [][]int
}

// chooseMembers chooses the members of all pools: first of the exclusive pools together,
// then of the shared pools, one after the other.
func (c *cluster) chooseMembers() *membership {
	m := &membership{cluster: c, slots: make([][]int, len(c.nodes)), members: make([][]int, len(c.pools)), reserved: make([][]int, len(c.pools))}
	first := make([]int, len(c.nodes)) // room for one slot of each node
	for i := range m.slots {
		m.slots[i] = first[i : i : i+1]
	}
	openings, keep := c.fill(c.sizes())
	x := c.newChoice(indexes(c.exclusive), openings, keep, nil)
	members, ok := x.cheapest()
	if !ok {
		// The pools can only be filled with nodes that keepApart refused.
		for k := range openings {
			openings[k].refusals = c.refusals[k]
		}
		x = c.newChoice(x.group, openings, keep, nil)
		members, ok = x.cheapest()
	}
	m.add(x, members, ok)
	for k := c.exclusive; k < len(c.pools); k++ {
		given := c.given(m.slots)
		shared, lost := c.openShared(k, given)
		x := c.newChoice([]int{k}, append(m.openings, shared), keep || lost, given)
		members, ok := x.cheapest()
		m.add(x, members, ok)
	}
	return m
}

// add gives the slots of a choice to its members. Open slots stay reserved for the nodes
// that lost them, so that these nodes can return to their pools.
func (m *membership) add(x *choice, members []int, ok bool) {
	if !ok {
		panic("placement: a slot that can be filled was not")
	}
	x, members = x.fillEmptyPlaces(members)
	m.openings = x.openings
	room := map[int]int{}
	for _, k := range x.group {
		m.choices, m.chosen = append(m.choices, x), append(m.chosen, members)
		room[k] = x.openings[k].wanted - x.openings[k].got
		if kind(x.pools[k].Pool) == byAll {
			room[k] = len(x.nodes)
		}
	}
	for i, pool := range members {
		for at := 0; pool == noPool && at < len(x.group); at++ {
			k := x.group[at]
			if o := &x.openings[k]; o.refusals[i] == slotLost && o.hasSlot[i] && room[k] > 0 {
				pool = k
				m.reserved[k] = append(m.reserved[k], i)
				room[k]--
			}
		}
		if pool != noPool {
			m.slots[i], m.members[pool] = append(m.slots[i], pool), append(m.members[pool], i)
		}
	}
}

// hasSlot reports whether a node has a slot in a pool.
func (m *membership) hasSlot(i, k int) bool { return slices.Contains(m.slots[i], k) }

// isReserved reports whether a pool keeps a slot reserved for a node that lost it.
func (m *membership) isReserved(i, k int) bool {
	_, reserved := slices.BinarySearch(m.reserved[k], i)
	return reserved
}

// hasSlotFor reports whether a node has a slot in a pool with this service.
func (m *membership) hasSlotFor(i, s int) bool { return m.anyHas(m.slots[i], s) }

// hasNoSlot reports whether a node has no slot in an exclusive pool.
func (m *membership) hasNoSlot(i int) bool {
	return !slices.ContainsFunc(m.slots[i], func(k int) bool { return k < m.exclusive })
}
