package placement

import (
	"slices"

	"roster/fsm/eligible"
)

// opening says how many slots of a pool can be filled, and which nodes may have them.
type opening struct {
	wanted int // the size of the pool
	got    int // how many slots the available nodes can fill while they also fill the other pools
	// competitors are the pools that compete for the same nodes if there are too few.
	competitors []int
	refusals    []eligible.Code // by node: why it may not be a member, or Yes
	hasSlot     []bool          // by node: it has a slot there now
	// The following are only set if slots are open or lost, see fillKeepingMembers.
	level   int  // the number of priority levels above the pool
	surplus bool // an `all` pool that has more members than it must have
}

// fill decides how many members each exclusive pool gets. If all slots can be filled, it
// ignores which nodes have slots now. If there are too few nodes, or slots were lost
// together with their nodes, keep is true: members keep their slots.
func (c *cluster) fill(s sizing) (openings []opening, keep bool) {
	openings = c.fillAnew(s)
	for k := range openings {
		if kind(c.pools[k].Pool) != byAll && openings[k].got < s.wanted[k] || slices.Contains(c.refusals[k], slotLost) {
			return c.fillKeepingMembers(s), true
		}
	}
	return openings, false
}

// fillAnew fills the pools without regard to their present members. Pools of higher
// priority come first. Weighted pools of equal priority get slots in the order of
// s.awards. `all` pools get the remaining nodes.
func (c *cluster) fillAnew(s sizing) []opening {
	openings := make([]opening, c.exclusive)
	for k := range openings {
		openings[k] = opening{wanted: s.wanted[k], refusals: c.refusals[k], hasSlot: c.membersNow(k)}
	}
	m := c.matching(func(r eligible.Code) bool { return r == eligible.Yes || r == slotLost })
	for _, group := range c.groups(c.fillOrder()) {
		c.fillGroup(m, openings, s, group, nil)
	}
	for k := range openings {
		openings[k].got = m.Got[k]
	}
	return openings
}
