package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/solver"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// explainer has the members of all pools, and the node to explain.
type explainer struct {
	*membership
	node int
}

// notMember returns why the node is not a member of a pool.
func (x *explainer) notMember(k int) *v1.Reason {
	id := x.nodes[x.node].GetId()
	switch r := x.openings[k].refusals[x.node]; {
	case r == slotLost:
		return x.awayReason(x.node, k)
	case r == plannedElsewhere:
		return reasons.New(reasons.MembersStay)
	case r == leavesFirst:
		return reasons.New(reasons.NodeLeavesSlotFirst, "node", id)
	case r != eligible.Yes:
		return x.rules.Explain(x.member(x.node, k), r)
	case x.openings[k].got == 0:
		return x.emptyReason(k)
	}
	if short := x.shortWithout(k); len(short) > 0 {
		return reasons.New(reasons.NodeNeededElsewhere, "node", id, "pools", reasons.List(x.poolNames(short)))
	}
	d := &difference{choice: x.choices[k], node: x.node, pool: k, before: x.chosen[k], after: x.choices[k].cheapestWith(x.node, k)}
	return d.reason()
}

// emptyReason returns why a pool has no members although there are nodes that fit.
func (c *cluster) emptyReason(k int) *v1.Reason {
	name := c.pools[k].GetName()
	switch size := c.pools[k].Size.(type) {
	case *v1.Pool_Count:
		return reasons.New(reasons.PoolEmpty, "pool", name, "size", reasons.Number(size.Count))
	case *v1.Pool_Weight:
		sum := 0
		for _, other := range c.pools {
			sum += int(other.GetWeight())
		}
		return reasons.New(reasons.PoolEmpty, "pool", name, "weight", reasons.Number(size.Weight), "weights", reasons.Number(sum))
	}
	return reasons.New(reasons.PoolEmpty, "pool", name)
}

// shortWithout returns the exclusive pools that would lack a member if the node were in
// pool k.
func (x *explainer) shortWithout(k int) []int {
	if k >= x.exclusive {
		return nil
	}
	m := solver.MatchingOf(len(x.nodes), x.exclusive, func(i, other int) bool {
		return i != x.node && x.openings[other].refusals[i] == eligible.Yes
	})
	for other := range x.exclusive {
		size := x.openings[other].got
		if other == k {
			size--
		}
		if short := m.Grow(other, size); short != nil {
			return slices.DeleteFunc(short, func(other int) bool { return other == k && len(short) > 1 })
		}
	}
	return nil
}

// cheapestWith returns the cheapest choice in which node i is a member of pool k. The other
// pools must be able to have their sizes without the node.
func (x *choice) cheapestWith(i, k int) []int {
	// Pretend that the node observes, because observing members have the highest
	// preference. The node then gets a slot, unless it must replace a real observer.
	c := *x.cluster
	c.nodes, c.pools = slices.Clone(c.nodes), slices.Clone(c.pools)
	c.nodes[i].observes, c.pools[k].observed = true, true
	openings := slices.Clone(x.openings)
	for _, other := range x.group {
		if refusals := slices.Clone(openings[other].refusals); other != k && refusals[i] == eligible.Yes {
			refusals[i] = leavesFirst
			openings[other].refusals = refusals
		}
	}
	with := *x // with the same quotas, so that the costs of both choices can be compared
	with.cluster, with.openings = &c, openings
	members, _ := with.cheapest()
	return members
}
