package placement

import (
	"slices"

	"roster/fsm/eligible"
)

// Package eligible has the conditions under which a service may start on a node. These
// codes are further reasons why a node may not be a member of a pool. They depend on the
// slots that nodes have now.
const (
	// The node has failed for replace_after, so another node may get its slot in the pool.
	slotLost eligible.Code = 100 + iota
	// The node must first give up the slot that it has.
	leavesFirst
	// The node could join, but slots are open or lost, and the node is planned for
	// another pool; see keepApart.
	plannedElsewhere
)

// isTemporary reports whether a refusal is temporary, such as a node that is down.
func isTemporary(r eligible.Code) bool { return r > eligible.Observes && r != plannedElsewhere }

// isAvailable reports whether a node may be a member of a pool, without regard to the needs of
// other pools.
func isAvailable(r eligible.Code) bool { return r == eligible.Yes || r == plannedElsewhere }

// countsForSize reports whether a node counts for the size of a pool. It does not if it
// is drained or only observes, or if a lasting condition (see eligible.Code) excludes it.
func countsForSize(r eligible.Code) bool { return r == eligible.Yes || r > eligible.Observes }

// findRefusals finds out why nodes may not be members of pools.
func (c *cluster) findRefusals() {
	for i := range c.nodes {
		n := &c.nodes[i]
		for k := range c.pools {
			n.leaves = n.leaves || (n.hasSlot[k] || n.standsIn[k]) && c.slotLost(n, k, n.hasSlot[k])
		}
	}
	c.refusals = make([][]eligible.Code, len(c.pools))
	for k := range c.pools {
		c.refusals[k] = make([]eligible.Code, len(c.nodes))
		for i := range c.nodes {
			n := &c.nodes[i]
			c.refusals[k][i] = c.refusal(i, k, n.hasSlot[k])
			c.pools[k].observed = c.pools[k].observed || n.observes && n.hasSlot[k] && c.refusals[k][i] == eligible.Yes
		}
	}
}

// member builds the eligible.Ask for node i as a member of pool k.
func (c *cluster) member(i, k int) eligible.Ask {
	return eligible.Ask{Node: c.nodes[i].host, Pool: c.pools[k].rules}
}

// refusal returns why a node may not be a member of a pool, or Yes. hasSlot says whether
// it is a member now. A node that already runs all services of the pool need not start
// any. So it may get a slot even if it is cordoned or not up. This does not apply to a
// node that is down and has another slot, or is a stand-in for this pool.
func (c *cluster) refusal(i, k int, hasSlot bool) eligible.Code {
	if r := c.rules.Fits(c.member(i, k)); r != eligible.Yes {
		return r
	}
	return c.stateRefusal(i, k, hasSlot)
}

// stateRefusal returns why the state of a node does not allow it to have a slot, although
// it meets the conditions of the pool; or Yes.
func (c *cluster) stateRefusal(i, k int, hasSlot bool) eligible.Code {
	n := &c.nodes[i]
	// If serves is true, the node can join the pool without starting a service.
	serves := n.standsIn[k] || !slices.ContainsFunc(c.pools[k].services, func(s int) bool { return n.services[s].asMember == absent })
	switch {
	case n.drained:
		return eligible.Drained
	case n.observes && !hasSlot && !serves:
		return eligible.Observes
	case c.slotLost(n, k, hasSlot):
		return slotLost
	case hasSlot:
		return eligible.Yes
	case n.leaves && !n.down:
		return leavesFirst
	case serves && c.rules.Failed(c.member(i, k)) == eligible.Yes && !(n.down && (n.standsIn[k] || slices.Contains(n.hasSlot, true))):
		return eligible.Yes
	}
	return c.rules.Now(c.member(i, k))
}

// slotLost reports whether a node has lost its slot in a pool, so that another node
// should get it. While a node is down, its slots can change in its record without any
// move. So its old assignments tell which slots it may have had.
func (c *cluster) slotLost(n *nodeFacts, k int, hasSlot bool) bool {
	return (n.down || hasSlot || n.standsIn[k]) && slices.ContainsFunc(c.pools[k].services, func(s int) bool { return n.services[s].expired })
}
