package health

import (
	"slices"
	"time"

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

// FailsChange reports whether a service has not been ready for so long that a canary or a maintenance has
// failed. A failed check has a minute for that, since its peers may share the cause.
func FailsChange(n *v1.Node, service string, policy *v1.Policy, now time.Time) bool {
	since, limit, failed := node.Failure(n, node.Assignment(n, service), policy, now)
	return failed && !now.Before(since.Add(limit))
}
