package poolsize

import (
	"fmt"

	"roster/fsm/location"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// Selects returns a function that reports whether `nodes`, `exclude` and `where` of a valid pool
// accept a node.
func Selects(p *v1.Pool) func(n *v1.Node) bool {
	listed, _ := IDs(p, "nodes", p.GetNodes()) // the pool is valid
	excluded, _ := IDs(p, "exclude", p.GetExclude())
	return func(n *v1.Node) bool {
		return (listed == nil || listed[n.GetId()]) && !excluded[n.GetId()] && location.Matches(n, p.GetWhere())
	}
}

// IDs returns the nodes that the key `nodes` or `exclude` of a pool names, or nil if it is not set.
func IDs(pool *v1.Pool, key string, patterns []string) (map[string]bool, error) {
	if len(patterns) == 0 {
		return nil, nil
	}
	set := map[string]bool{}
	for _, pattern := range patterns {
		expanded, err := topology.ExpandIDs(pattern)
		if err != nil {
			return nil, fmt.Errorf("pool %s, %s: %w", pool.GetName(), key, err)
		}
		for _, id := range expanded {
			set[id] = true
		}
	}
	return set, nil
}
