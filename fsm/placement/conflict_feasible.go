package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/solver"
)

// competitors returns pools that together need more eligible nodes than exist, or nil.
func (c *cluster) competitors(pools []int) []int {
	m := solver.MatchingOf(len(c.nodes), len(c.pools), func(i, k int) bool { return c.refusals[k][i] == eligible.Yes })
	for _, k := range pools {
		if competitors := c.pools[k].grow(m, k, c.pools[k].least()); competitors != nil {
			slices.Sort(competitors)
			return competitors
		}
	}
	return nil
}

// grow is like Matching.Grow, but a shared pool takes no nodes from other pools. at is the
// number of the pool in the matching.
func (p *poolFacts) grow(m *solver.Matching, at, size int) (competitors []int) {
	switch {
	case !p.GetShared():
		return m.Grow(at, size)
	case m.Fitting(at) < size:
		return []int{at}
	}
	return nil
}

// feasible reports whether all active rules can be met at the same time.
func (r *ruleSystem) feasible(active ruleSet) bool {
	m := solver.NewMatching(len(r.group))
	for _, class := range r.classes {
		fits := make([]bool, len(r.group))
		for at := range fits {
			fits[at] = class.fits(at, active)
		}
		m.Add(fits, class.nodes)
	}
	for at, k := range r.group {
		if r.hasSize(k, active) && !r.explained[k] && r.pools[k].grow(m, at, r.pools[k].least()) != nil {
			return false
		}
	}
	return !active.has(r.floor) || r.reachesFloor(m, active)
}

// reachesFloor reports whether the pools with the service can grow until they meet its floor.
func (r *ruleSystem) reachesFloor(m *solver.Matching, active ruleSet) bool {
	least, total := int(r.services[r.service].GetFloor()), 0
	pools := r.poolsWith[r.service] // with a floor, the group has all pools
	for _, k := range pools {
		most := least
		if r.hasSize(k, active) && kind(r.pools[k].Pool) == byCount {
			most = int(r.pools[k].GetCount())
		}
		if r.pools[k].GetShared() {
			total += min(most, m.Fitting(k))
		} else {
			m.Grow(k, most)
			total += m.Got[k]
		}
	}
	return min(total, m.Fitting(pools...)) >= least
}

// hasSize reports whether the size of a pool is among the active rules.
func (r *ruleSystem) hasSize(k int, active ruleSet) bool {
	rule, there := r.size[k]
	return there && active.has(rule)
}
