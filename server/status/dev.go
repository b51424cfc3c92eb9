package status

import (
	"slices"
	"strings"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// devStep returns the command of `roster dev` that ends a loss, or nil in any other cluster.
func (t *sources) devStep(l *loss) *v1.Reason {
	if !t.in.Dev {
		return nil
	}
	isKilled := func(id string) bool { return t.in.State.Node(id).GetState() != v1.NodeState_NODE_STATE_UP }
	if killed := slice.Filter(l.nodes(), isKilled); len(killed) > 0 {
		return runDev("revive", killed)
	}
	if slices.ContainsFunc(l.failures, serviceFailure.failsCheck) {
		return runDev("fix", l.nodes())
	}
	return nil
}

// runDev returns a command of `roster dev` for as many of some nodes or members as fit on a line.
func runDev(verb string, names []string) *v1.Reason {
	const room = 70
	names = problems.Sorted(names)
	for len(names) > 1 && len(strings.Join(names, " ")) > room {
		names = names[:len(names)-1]
	}
	return run("roster dev " + verb + " " + strings.Join(names, " "))
}
