package placement

import (
	"fmt"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/solver"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// noPool stands for the pool of a node that has no slot.
const noPool = solver.None

// maxSpread is the largest number of spread keys of a pool.
const maxSpread = 8

// poolFacts is a pool, with the numbers of its services.
type poolFacts struct {
	*v1.Pool
	rules    *eligible.Pool
	services []int
	observed bool // a node that only observes has a slot, and keeps it
	// If the pool has `scale`, Pool is a copy with a count instead; see sizeScaled.
	scale *v1.Scale
	// leaves has a cost, by id, for the nodes that leave first when such a pool shrinks.
	leaves map[string]int
}

// readPools checks the pools, and returns them with the number for each name.
func readPools(all []*eligible.Pool) (pools []poolFacts, byName map[string]int, err error) {
	pools, byName = make([]poolFacts, len(all)), map[string]int{}
	for k, pool := range all {
		switch _, twice := byName[pool.GetName()]; {
		case twice:
			return nil, nil, fmt.Errorf("%w: pool %s occurs twice", ErrImpossible, pool.GetName())
		case pool.Size == nil:
			return nil, nil, fmt.Errorf("%w: pool %s has no size", ErrImpossible, pool.GetName())
		case len(pool.GetSpread()) > maxSpread:
			return nil, nil, fmt.Errorf("%w: pool %s is spread over %d keys; at most %d",
				ErrImpossible, pool.GetName(), len(pool.GetSpread()), maxSpread)
		}
		pools[k], byName[pool.GetName()] = poolFacts{Pool: pool.Pool, rules: pool}, k
		pools[k].services = slice.Map(pool.Services, func(s *eligible.Service) int { return s.Number })
	}
	return pools, byName, nil
}

// poolsByService returns the pools that have each service.
func (c *cluster) poolsByService() [][]int {
	pools := make([][]int, len(c.services))
	for k, pool := range c.pools {
		for _, s := range pool.services {
			pools[s] = append(pools[s], k)
		}
	}
	return pools
}

func (c *cluster) poolNames(pools []int) []string {
	return slice.Map(pools, func(k int) string { return c.pools[k].GetName() })
}

// preferred returns the members that should get their slots back.
func (c *cluster) preferred(slots []*v1.Slot) []map[string]bool {
	if len(slots) == 0 {
		return nil
	}
	prefer := make([]map[string]bool, len(c.pools))
	for _, slot := range slots {
		if k, there := c.byName[slot.GetPool()]; there {
			if prefer[k] == nil {
				prefer[k] = map[string]bool{}
			}
			prefer[k][slot.GetNode()] = true
		}
	}
	return prefer
}

// anyHas reports whether any of the given pools has service s.
func (c *cluster) anyHas(pools []int, s int) bool {
	return slices.ContainsFunc(pools, func(k int) bool { return slices.Contains(c.pools[k].services, s) })
}

// sizeKind is the key that gives a pool its size.
type sizeKind int

const (
	byCount sizeKind = iota
	byWeight
	byAll
)

func kind(p *v1.Pool) sizeKind {
	switch p.Size.(type) {
	case *v1.Pool_Count:
		return byCount
	case *v1.Pool_Weight:
		return byWeight
	}
	return byAll
}

// least returns the number of members that a pool must have.
func (p *poolFacts) least() int {
	switch {
	case p.GetMin() == 0:
		return 0
	case kind(p.Pool) == byCount:
		return int(p.GetCount())
	}
	return int(p.GetMin())
}
