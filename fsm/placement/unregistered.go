package placement

import (
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// Unknown returns a shortage for each pool that names nodes which are not registered,
// since a misspelt name makes a pool smaller than intended. It ignores ranges, which may
// name future nodes, and reports nothing before the first node registers. Operators must
// accept these shortages when they apply a topology. Place does not report them.
func Unknown(top *v1.Topology, nodes []*v1.Node) []*v1.Shortage {
	var shortages []*v1.Shortage
	for _, pool := range top.GetPools() {
		named := slices.Concat(pool.GetNodes(), pool.GetWhere()["id"].GetValues())
		if unknown := UnregisteredIDs(named, nodes); len(unknown) > 0 {
			shortages = append(shortages, &v1.Shortage{
				Pool: pool.GetName(), Wanted: uint32(len(named)), Got: uint32(len(named) - len(unknown)),
				Reason: NotRegistered(pool.GetName(), "nodes", unknown, nodes),
			})
		}
	}
	return shortages
}

// UnregisteredIDs returns the ids among patterns that no registered node has. It ignores
// ranges, and returns nothing if no node is registered.
func UnregisteredIDs(patterns []string, nodes []*v1.Node) []string {
	if len(patterns) == 0 || len(nodes) == 0 {
		return nil
	}
	known := make(map[string]bool, len(nodes))
	for _, n := range nodes {
		known[n.GetId()] = true
	}
	var unknown []string
	for _, id := range patterns {
		if !strings.Contains(id, "[") && !known[id] && !slices.Contains(unknown, id) {
			unknown = append(unknown, id)
		}
	}
	return sorted(unknown)
}

// NotRegistered returns a reason that lists the unregistered nodes in a pool's setting,
// such as `nodes`. It suggests similar ids.
func NotRegistered(pool, key string, unknown []string, nodes []*v1.Node) *v1.Reason {
	ids := sorted(slice.Map(nodes, (*v1.Node).GetId))
	var similar []string
	for _, id := range unknown[:min(len(unknown), maxListedNodes)] {
		if near, ok := spelling.Nearest(id, ids); ok && !slices.Contains(similar, near) {
			similar = append(similar, near)
		}
	}
	return reasons.New(reasons.NodesNotRegistered, "pool", pool, "key", key, "nodes", reasons.List(unknown), "similar", reasons.List(similar))
}
