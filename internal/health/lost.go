package health

import (
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const (
	// backoffWait is how long a service is not placed again on a node where it has failed.
	backoffWait = 5 * time.Minute
	// longestWait limits the wait for a node that returns again and again.
	longestWait = time.Hour
)

// Lost reports whether a service on a node must be replaced. All services are lost on a
// node that is down or drained. On other nodes, only a service that should serve can be
// lost. It is lost if it has failed for down_after, did not start within node.StartLimit,
// or stopped being ready down_after ago. It is lost at once if it has ended together with its agent.
func Lost(n *v1.Node, service string, policy *v1.Policy, now time.Time) bool {
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN || node.HasDrain(n) {
		return true
	}
	return LostLive(n, node.Assignment(n, service), policy, now)
}

// LostLive is like Lost, for a node that is up or suspect, and not drained.
func LostLive(n *v1.Node, a *v1.Assignment, policy *v1.Policy, now time.Time) bool {
	since, limit, failed := failureAndLimit(n, a, policy, now)
	return failed && !now.Before(since.Add(limit))
}

// LostAt returns when a service that is not ready on a live node counts as lost. For others it is zero.
func LostAt(n *v1.Node, service string, policy *v1.Policy, now time.Time) time.Time {
	since, limit, _ := failureAndLimit(n, node.Assignment(n, service), policy, now)
	return since.Add(limit)
}

// failureAndLimit is like node.Failure, but a failed check has only down_after. Clients would pay for a longer wait,
// and a stand-in takes nothing away.
func failureAndLimit(n *v1.Node, a *v1.Assignment, policy *v1.Policy, now time.Time) (since time.Time, limit time.Duration, failed bool) {
	since, limit, failed = node.Failure(n, a, policy, now)
	r := node.Report(n, a.GetService())
	if !failed || !AnswersSick(r) {
		return since, limit, failed
	}
	began := since
	if answered := r.GetChangeTime().AsTime(); a.GetUnreadyTime() == nil && answered.After(since) && !answered.After(now) {
		began = answered // the time of its start does not count
	}
	return since, min(limit, began.Sub(since)+policy.GetDownAfter().AsDuration()), true
}

// MayHaveFailed reports whether a service had clients on a live node, and they probably fail now: it is sick, it
// does not answer, or the node's heartbeats are missing. A restart that Roster has ordered does not count.
func MayHaveFailed(n *v1.Node, service string) bool {
	a, r := node.Assignment(n, service), node.Report(n, service)
	if !node.Live(n) || a.GetWanted() != v1.Wanted_WANTED_SERVING || !node.WasReady(n, service) || node.Claim(n, service).GetTask() {
		return false
	}
	return n.GetMissedHeartbeats() || !node.Serves(r) && !restarts(n, a) && !JustReturned(n, service)
}

// StableAfterReturn reports whether a node that came back from being down is stable enough to get
// its services back. It must stay up for return_after. That time doubles with each
// recent return, up to an hour.
func StableAfterReturn(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
		return false
	}
	return n.GetReturnTime() == nil || !now.Before(SettledAt(n, policy))
}

// SettledAt returns when a node that came back counts as stable, provided that it stays up.
func SettledAt(n *v1.Node, policy *v1.Policy) time.Time {
	return n.GetReturnTime().AsTime().Add(Doubled(policy.GetReturnAfter().AsDuration(), n.GetFlaps()))
}

// ReadyRecently reports whether a service became ready less than return_after ago, and
// when that period ends. It ignores a report from the future: the agent's clock is wrong.
func ReadyRecently(n *v1.Node, service string, policy *v1.Policy, now time.Time) (until time.Time, recently bool) {
	since := ReadySince(node.Report(n, service))
	until = since.Add(policy.GetReturnAfter().AsDuration())
	return until, !since.After(now) && now.Before(until)
}

// BackoffUntil reports whether a service may not be placed on a node because it failed there,
// and until when.
func BackoffUntil(n *v1.Node, service string, now time.Time) (until time.Time, barred bool) {
	for _, t := range n.GetBackoffs() {
		if t.GetService() == service {
			until = t.GetLastFailureTime().AsTime().Add(backoffWait)
			return until, now.Before(until)
		}
	}
	return time.Time{}, false
}

// Doubled returns an exponential backoff. The wait is `first` after one failure, and
// doubles with each further failure, up to longestWait.
func Doubled(first time.Duration, times uint32) time.Duration {
	wait := first
	for ; times > 1 && wait < longestWait; times-- {
		wait *= 2
	}
	return max(first, min(wait, longestWait))
}
