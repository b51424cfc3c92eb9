package effect

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// serves reports whether the wanted state of an assignment is serving.
func serves(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_SERVING }

// edit replaces an assignment of n with a changed copy. n must not be published yet.
func edit(n *v1.Node, service string, change func(a *v1.Assignment)) {
	n.Assignments = slices.Clone(n.GetAssignments())
	for i, a := range n.GetAssignments() {
		if a.GetService() == service {
			a = node.CopyAssignment(a)
			change(a)
			n.Assignments[i] = a
		}
	}
}
