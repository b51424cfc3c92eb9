package placement

import (
	"cmp"
	"slices"

	"roster/fsm/solver"
	v1 "roster/proto/roster/v1"
)

// fillOrder returns the exclusive pools in the order in which they get nodes. `all` pools
// come last. Pools are then sorted by priority (highest first), by kind (count before
// weight), and by their order in the file.
func (c *cluster) fillOrder() []int {
	order := indexes(c.exclusive)
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := c.pools[a], c.pools[b]
		return cmp.Or(falseFirst(x.GetAll(), y.GetAll()), cmp.Compare(y.GetPriority(), x.GetPriority()), cmp.Compare(kind(x.Pool), kind(y.Pool)))
	})
	return order
}

// levels returns the exclusive pools grouped by priority, the highest first. Each group is
// in the order of fillOrder.
func (c *cluster) levels() [][]int {
	order := c.fillOrder()
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Compare(c.pools[b].GetPriority(), c.pools[a].GetPriority())
	})
	return c.runs(order, func(x, y *v1.Pool) bool { return x.GetPriority() == y.GetPriority() })
}

// groups divides pools into groups that are filled together: weighted pools of equal
// priority share the available nodes. Every other pool is a group of its own.
func (c *cluster) groups(order []int) [][]int {
	return c.runs(order, func(x, y *v1.Pool) bool {
		return kind(x) == byWeight && kind(y) == byWeight && x.GetPriority() == y.GetPriority()
	})
}

// runs splits a list of pools between each two neighbours for which together is false.
func (c *cluster) runs(order []int, together func(x, y *v1.Pool) bool) [][]int {
	var runs [][]int
	for at, k := range order {
		if at == 0 || !together(c.pools[order[at-1]].Pool, c.pools[k].Pool) {
			runs = append(runs, nil)
		}
		runs[len(runs)-1] = append(runs[len(runs)-1], k)
	}
	return runs
}

// fillGroup fills open slots of one group. filled has the number of slots that each pool
// has filled already.
func (c *cluster) fillGroup(m *solver.Matching, openings []opening, s sizing, group []int, filled []int) {
	grow := func(k, size int) {
		if openings[k].competitors == nil {
			openings[k].competitors = m.Grow(k, size)
		}
	}
	switch k := group[0]; kind(c.pools[k].Pool) {
	case byCount:
		grow(k, s.wanted[k])
	case byWeight:
		before := slices.Clone(filled)
		for _, k := range s.awards {
			if !slices.Contains(group, k) {
				continue
			}
			if before != nil && before[k] > 0 {
				before[k]--
				continue
			}
			grow(k, m.Got[k]+1)
		}
	default:
		grow(k, len(c.nodes)+1)
	}
}
