// Package unplaced says which nodes the operator has given no part in the cluster. What such a node
// reports must change nothing for other nodes or for clients, except to make Roster more careful.
// The package is pure, and must not know who asks. Apply uses it, so a change needs a schema.
package unplaced

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// Node reports whether a node only observes, and no pool has taken any of its services since it joined.
func Node(n *v1.Node) bool {
	inPool := func(a *v1.Assignment) bool { return a.GetPool() != "" }
	return n.GetNeedsPool() && !slices.ContainsFunc(n.GetAssignments(), inPool)
}

// Without returns the nodes that are not unplaced. Callers must not change the result.
func Without(nodes []*v1.Node) []*v1.Node {
	if !slices.ContainsFunc(nodes, Node) {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), Node)
}
