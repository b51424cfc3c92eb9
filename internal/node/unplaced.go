package node

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// The operator has given an unplaced node no part in the cluster. What it reports must change nothing for
// other nodes or for clients, except to make Roster more careful.

// Unplaced reports whether a service is in no pool, on a node that joined a cluster with a topology
// and only observes. It gets no clients, and counts for no floor.
func Unplaced(n *v1.Node, service string) bool {
	return n.GetNeedsPool() && Observes(n) && Assignment(n, service).GetPool() == ""
}

// WhollyUnplaced reports whether a node only observes, and no pool has taken any of its services since it joined.
func WhollyUnplaced(n *v1.Node) bool {
	inPool := func(a *v1.Assignment) bool { return a.GetPool() != "" }
	return n.GetNeedsPool() && !slices.ContainsFunc(n.GetAssignments(), inPool)
}

// WithoutUnplaced returns the nodes that are not wholly unplaced. Callers must not change the result.
func WithoutUnplaced(nodes []*v1.Node) []*v1.Node {
	if !slices.ContainsFunc(nodes, WhollyUnplaced) {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), WhollyUnplaced)
}
