package placement

import (
	"roster/fsm/eligible"
	"roster/fsm/solver"
)

// sizing has the size of every pool, and the order in which the pools with weights got
// their slots.
type sizing struct {
	wanted []int // by pool; for an `all` pool, the number of nodes that the others leave
	awards []int // the pool of each slot that was given by weight, in order
}

// sizes decides how many members each pool should have. It counts all registered nodes, even
// if they are down, so a failure never changes a size. Pools with a count come first.
// Weighted pools share the remaining nodes by the Sainte-Laguë method. Each slot goes to the
// pool with the highest quotient (see hasBetterClaim) that can still fill a slot.
//
// No pool shrinks when a node is added. Slots and nodes are the two sides of a matching,
// so every slot that could be filled before can still be filled (Shapley, Complements
// and substitutes in the optimal assignment problem, 1962).
func (c *cluster) sizes() sizing {
	m := c.matching(countsForSize)
	s := sizing{wanted: make([]int, len(c.pools))}
	for _, k := range c.fillOrder() {
		if kind(c.pools[k].Pool) != byCount {
			continue
		}
		s.wanted[k] = int(c.pools[k].GetCount())
		m.Grow(k, s.wanted[k])
	}
	closed := make([]bool, len(c.pools))
	for {
		best := -1
		for k := range c.exclusive {
			if kind(c.pools[k].Pool) != byWeight || closed[k] || c.pools[k].GetWeight() == 0 {
				continue
			}
			if best < 0 || hasBetterClaim(c.pools[k].GetWeight(), m.Got[k], c.pools[best].GetWeight(), m.Got[best]) {
				best = k
			}
		}
		if best < 0 {
			break
		}
		if m.Grow(best, m.Got[best]+1) != nil {
			closed[best] = true
			continue
		}
		s.wanted[best]++
		s.awards = append(s.awards, best)
	}
	for _, k := range c.fillOrder() {
		if kind(c.pools[k].Pool) != byAll {
			continue
		}
		m.Grow(k, len(c.nodes))
		s.wanted[k] = m.Got[k]
	}
	return s
}

// matching returns a matching of the nodes with the exclusive pools that may have them.
func (c *cluster) matching(may func(r eligible.Code) bool) *solver.Matching {
	return solver.MatchingOf(len(c.nodes), c.exclusive, func(i, k int) bool { return may(c.refusals[k][i]) })
}

// hasBetterClaim reports whether weight a has a strictly better claim to the next slot than
// weight b: a/(2s+1) > b/(2t+1), where s and t are the slots that they have.
func hasBetterClaim(a uint32, aSlots int, b uint32, bSlots int) bool {
	return uint64(a)*uint64(2*bSlots+1) > uint64(b)*uint64(2*aSlots+1)
}
