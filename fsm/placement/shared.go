package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/slice"
)

// openShared returns the opening of a shared pool, whose members may have other slots
// too. given has the services that each node gets from pools that were filled earlier.
// lost is true if slots are open or lost.
//
// If an earlier slot already gives a node a service, the shared pool neither starts nor
// stops it. The shared slot then does not show in the node's record, and its cost does not
// change during a rollout. Services for shared pools that are filled later do not count.
// Otherwise the rollout of those pools would change the costs, and thus the choice.
func (c *cluster) openShared(k int, given []bool) (o opening, lost bool) {
	o = opening{refusals: make([]eligible.Code, len(c.nodes)), hasSlot: make([]bool, len(c.nodes))}
	pool, fit, free := &c.pools[k], 0, 0
	for i := range c.nodes {
		n := &c.nodes[i]
		gives := chunk(given, i, len(c.services))
		o.hasSlot[i] = n.hasSlot[k] && slices.ContainsFunc(pool.services, func(s int) bool {
			return n.services[s].asMember == serving && int(n.services[s].pool) == k && !gives[s]
		})
		r := c.refusal(i, k, o.hasSlot[i])
		if r >= eligible.Observes && r != slotLost && !slices.ContainsFunc(pool.services, func(s int) bool { return !gives[s] }) {
			r = eligible.Yes // nothing must start there
		}
		o.refusals[i] = r
		if countsForSize(r) {
			fit++
		}
		if r == eligible.Yes {
			free++
		}
		lost = lost || r == slotLost
	}
	o.wanted = fit
	if kind(pool.Pool) == byCount {
		o.wanted = int(pool.GetCount())
		lost = lost || free < o.wanted
	}
	o.got = min(o.wanted, free)
	return o, lost
}

// given returns, by node and then service, whether a slot gives the service to the node.
func (c *cluster) given(slots [][]int) []bool {
	given := make([]bool, len(c.nodes)*len(c.services))
	for i, pools := range slots {
		for _, k := range pools {
			for _, s := range c.pools[k].services {
				given[i*len(c.services)+s] = true
			}
		}
	}
	return given
}

// gives reports whether an earlier choice gives a service to a node.
func (x *choice) gives(i, s int) bool { return x.given != nil && x.given[i*len(x.services)+s] }

// givesAll reports whether earlier choices give all services of a pool to a node.
func (x *choice) givesAll(i, k int) bool {
	return x.given != nil && !slices.ContainsFunc(x.pools[k].services, func(s int) bool { return !x.gives(i, s) })
}

func (x *choice) findAlone() []bool {
	nodes := make([]int, len(x.services))
	for at, given := range x.given {
		if given {
			nodes[at%len(x.services)]++
		}
	}
	return slice.Map(nodes, func(count int) bool { return count == 1 })
}

// servesAlone counts the services for which earlier choices have made a node the only one. The loss
// of that node would take them away together with those of the shared pool.
func servesAlone(x *choice, i int) (count int64) {
	for s, alone := range x.alone {
		count += oneIf(alone && x.gives(i, s))
	}
	return count
}
