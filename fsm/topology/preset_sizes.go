package topology

import (
	"fmt"
	"slices"
	"strings"

	"roster/fsm/solver"
	"roster/internal/slice"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// slotsOf divides nodes among a few pools. Each pool gets one node first. The other nodes
// are divided by the Sainte-Laguë method: among the pools that can still grow, the pool
// with the highest share/(2·count+1) gets the next slot. If some pool gets no node, lack is
// a smallest set of pools that have too few suitable nodes.
func slotsOf(pools []poolTemplate, nodes []*v1.Node) (counts []int, lack *shortage) {
	m := matchingOf(pools, nodes)
	for i := range pools {
		if m.Grow(i, 1) != nil {
			return nil, smallestShortage(m, len(pools))
		}
	}
	full := make([]bool, len(pools))
	for slices.Contains(full, false) {
		best := slices.Index(full, false)
		for i, p := range pools {
			// This compares share/(2·count+1) without a division. If two are
			// equal, the first pool wins.
			if !full[i] && p.share*uint64(2*m.Got[best]+1) > pools[best].share*uint64(2*m.Got[i]+1) {
				best = i
			}
		}
		full[best] = m.Grow(best, m.Got[best]+1) != nil // a pool that cannot grow now never can
	}
	return m.Got, nil
}

// matchingOf returns an empty matching in which a pool takes the nodes that can run its services.
func matchingOf(pools []poolTemplate, nodes []*v1.Node) *solver.Matching {
	return solver.MatchingOf(len(nodes), len(pools), func(node, pool int) bool { return canRun(nodes[node], pools[pool].services) })
}

// canRun reports whether a node can run all of the given services.
func canRun(n *v1.Node, services []string) bool {
	claims := n.GetClaims().GetServices()
	if len(claims) == 0 {
		return true
	}
	for _, s := range services {
		if !slices.ContainsFunc(claims, func(c *v1.ServiceClaim) bool { return c.GetName() == s }) {
			return false
		}
	}
	return true
}

// shortage is a set of pools for which there are fewer suitable nodes than
// pools.
type shortage struct {
	pools []int
	have  int
}

// smallestShortage returns a smallest set of pools with fewer suitable nodes than pools.
// It tries all sets, because a model has only a few pools.
func smallestShortage(m *solver.Matching, pools int) (smallest *shortage) {
	for bits := range 1 << pools {
		var set []int
		for i := range pools {
			if bits&(1<<i) != 0 {
				set = append(set, i)
			}
		}
		if have := m.Fitting(set...); have < len(set) && (smallest == nil || len(set) < len(smallest.pools)) {
			smallest = &shortage{pools: set, have: have}
		}
	}
	return smallest
}

// explain returns an error that says how many nodes are needed, and which
// services they must run.
func (s *shortage) explain(where string, pools []poolTemplate, nodes []*v1.Node) error {
	if len(nodes) < len(pools) && anyNodeFits(pools, nodes) {
		all := slice.Map(pools, func(p poolTemplate) string { return p.name })
		return fmt.Errorf("%w: it needs %s%s, one for each of its pools %s, and there %s %d",
			ErrTooFewNodes, english.Count(len(pools), "node"), where, strings.Join(all, ", "), english.Form(len(nodes), "is", "are"), len(nodes))
	}
	var names, services []string
	for _, i := range s.pools {
		names = append(names, pools[i].name)
		services = append(services, strings.Join(pools[i].services, " and "))
	}
	return fmt.Errorf("%w: %s %s%s %s %s that %s %s, and of the %s%s %d can", ErrTooFewNodes,
		english.Form(len(names), "pool", "pools"), strings.Join(names, ", "), where,
		english.Form(len(names), "needs", "need"),
		english.Count(len(names), "node"), english.Form(len(names), "runs", "run"),
		strings.Join(services, ", or "), english.Count(len(nodes), "node"), where, s.have)
}
