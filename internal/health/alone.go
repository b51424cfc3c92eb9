package health

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// This file says when a failed check is the fault of one node. Nothing then waits for the
// checks of its peers. The rule reads signals, so it needs schema 4. node.StartFailsAlone is the rule for a start.

// FailsAlone reports whether the check of a service that was ready fails, while that of a peer has passed
// before and ever since. A peer that is only the first to recover from a shared failure does not count.
func (p Peers) FailsAlone(n *v1.Node, service string, nodes []*v1.Node) bool {
	since := FailsSince(node.Assignment(n, service))
	if since == nil || !node.CheckFailed(node.Report(n, service)) || !p.Confirmed(n, service) {
		return false
	}
	return slices.ContainsFunc(nodes, func(o *v1.Node) bool {
		if !isPeer(o, node.Assignment(o, service)) || GroupOf(o, service) != GroupOf(n, service) {
			return false
		}
		check := worstOfWorks(node.Report(o, service))
		return node.Live(o) && check.value == True && check.since.AsTime().Before(since.AsTime())
	})
}
