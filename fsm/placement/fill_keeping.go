package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/solver"
)

// fillKeepingMembers fills slots when there are more slots than nodes. Pools of higher
// priority come first, and may take members from pools of lower priority. Pools of equal
// priority do not take members from each other. Live members keep their slots, up to the
// size of the pool. Open slots are filled after that. So a lost node affects its own pool
// and pools of lower priority.
//
// A pool with open slots loses members only to pools of higher priority. A pool that is
// too large loses members and gets no new ones. So the moves of a rollout do not change
// the result.
//
// An `all` pool has no fixed size. Its size is the number of nodes that the other pools
// would leave if all nodes were up. It may get more nodes because other pools cannot use
// them. Such a pool has a surplus: its number of members is kept, but the nodes may be
// exchanged.
func (c *cluster) fillKeepingMembers(s sizing) []opening {
	hasSlot, surplus := c.oneSlotEach(s.wanted), make([]bool, c.exclusive)
	for {
		openings, growing := c.fillLevels(s, hasSlot, surplus)
		again := false
		for k := range openings {
			if kind(c.pools[k].Pool) == byAll && !surplus[k] && openings[k].got > s.wanted[k] {
				surplus[k], again = true, true
			}
		}
		if !again {
			return c.keepApart(openings, growing)
		}
	}
}

// fillLevels fills the pools of each priority level, the highest first. growing has the
// pools that have open slots for new members.
func (c *cluster) fillLevels(s sizing, hasSlot [][]bool, surplus []bool) (openings []opening, growing []bool) {
	openings, growing = make([]opening, c.exclusive), make([]bool, c.exclusive)
	m := solver.NewMatching(c.exclusive)
	classes, sizes := solver.Classes(len(c.nodes), 2*c.exclusive, func(i, at int) bool {
		k := at % c.exclusive
		return c.refusals[k][i] == eligible.Yes && (at < c.exclusive || hasSlot[k][i])
	})
	// Each class has two flags per pool: "may be a member" and "is a member". The matching
	// reads the second, so a pool gets only its current members until useAll is called.
	for class, flags := range classes {
		m.Add(flags[c.exclusive:], sizes[class])
	}
	useAll := func(k int) {
		for _, flags := range classes {
			flags[c.exclusive+k] = flags[k]
		}
	}
	for depth, level := range c.levels() {
		for _, k := range level {
			openings[k] = opening{wanted: s.wanted[k], refusals: c.refusals[k], hasSlot: hasSlot[k], level: depth, surplus: surplus[k]}
			if surplus[k] {
				useAll(k)
			}
			m.Grow(k, s.wanted[k])
		}
		filled := slices.Clone(m.Got)
		for _, k := range level {
			if filled[k] < s.wanted[k] && !surplus[k] {
				m.Fix(k)
				useAll(k)
				growing[k] = true
			}
		}
		for _, group := range c.groups(level) {
			if kind(c.pools[group[0]].Pool) != byAll {
				c.fillGroup(m, openings, s, group, filled)
			}
		}
	}
	for _, k := range c.fillOrder() {
		if kind(c.pools[k].Pool) == byAll {
			useAll(k)
			c.fillGroup(m, openings, s, []int{k}, nil)
		}
	}
	for k := range openings {
		openings[k].got = m.Got[k]
		if openings[k].competitors != nil {
			openings[k].competitors = m.Competitors(k)
		}
	}
	return openings, growing
}

// keepApart refuses nodes that fillLevels did not plan for a pool. A node with a slot in a
// pool that has open slots stays there, unless a pool of higher priority takes it. A pool
// without open slots keeps its own members and gets no others.
func (c *cluster) keepApart(openings []opening, growing []bool) []opening {
	stays := make([]int, len(c.nodes)) // the pool with open slots that has the node
	for i := range stays {
		stays[i] = noPool
		for k, o := range openings {
			if o.hasSlot[i] && o.refusals[i] == eligible.Yes && growing[k] {
				stays[i] = k
			}
		}
	}
	out := slices.Clone(openings)
	for k := range out {
		o := &out[k]
		o.refusals = slices.Clone(o.refusals)
		leftovers := kind(c.pools[k].Pool) == byAll
		for i, own := range stays {
			isFull := !leftovers && !growing[k] && !o.hasSlot[i]
			mayNotTake := own != noPool && (leftovers && !o.surplus || o.level >= openings[own].level)
			if o.refusals[i] == eligible.Yes && k != own && (isFull || mayNotTake) {
				o.refusals[i] = plannedElsewhere
			}
		}
	}
	return out
}

// oneSlotEach returns, by pool and then node, which slots nodes have now. A node that
// moves from one pool to another has slots in both for a time. Such a node keeps only the
// slot in the pool of highest priority that still needs members.
func (c *cluster) oneSlotEach(most []int) [][]bool {
	hasSlot := make([][]bool, c.exclusive)
	for k := range hasSlot {
		hasSlot[k] = c.membersNow(k)
	}
	order := slices.Concat(c.levels()...)
	members := make([]int, c.exclusive)
	var several []int
	for i := range c.nodes {
		first, more := noPool, false
		for k := range hasSlot {
			if hasSlot[k][i] && c.refusals[k][i] == eligible.Yes {
				first, more = k, more || first != noPool
			}
		}
		switch {
		case more:
			several = append(several, i)
		case first != noPool:
			members[first]++
		}
	}
	for _, i := range several {
		own := noPool
		for _, k := range order {
			if hasSlot[k][i] && c.refusals[k][i] == eligible.Yes && (own == noPool || members[own] >= most[own] && members[k] < most[k]) {
				own = k
			}
		}
		for k := range hasSlot {
			hasSlot[k][i] = k == own
		}
		members[own]++
	}
	return hasSlot
}
