package record

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/mail/background"
	v1 "roster/proto/roster/v1"
)

// StartDeadline is how long a service may take to become ready after a start or restart.
// After that, it counts as lost on the node.
const StartDeadline = 60 * time.Second

// After a failure, a service is not placed on the same node again for backoffWait. The
// time doubles with each further failure, up to longestWait. A node that came back from
// being down has a similar backoff, which begins at return_after.
const (
	backoffWait = 5 * time.Minute
	longestWait = time.Hour
)

// Lost reports whether a service on a node must be replaced. All services are lost on a
// node that is down or drained. On other nodes, only a service that should serve can be
// lost. It is lost if it has failed for down_after, did not start within StartDeadline,
// or stopped being ready down_after ago. A failed check must last at least 60 s, except after
// a start beside a ready peer. A service that ended together with its agent is lost at once.
func Lost(n *v1.Node, service string, policy *v1.Policy, now time.Time) bool {
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN || drained(n) {
		return true
	}
	return LostLive(n, Assignment(n, service), policy, now)
}

// LostLive is like Lost, for a node that is up or suspect, and not drained.
func LostLive(n *v1.Node, a *v1.Assignment, policy *v1.Policy, now time.Time) bool {
	since, limit, failed := failure(n, a, policy, now)
	return failed && !now.Before(since.Add(limit))
}

// LostAt returns when a service that is not ready on a live node counts as lost. For others it is zero.
func LostAt(n *v1.Node, service string, policy *v1.Policy, now time.Time) time.Time {
	since, limit, _ := failure(n, Assignment(n, service), policy, now)
	return since.Add(limit)
}

// WasReady reports whether a service is ready on a node, or was at some time since it
// started there. A service that never was ready is a failed start, and no client lost it.
func WasReady(n *v1.Node, service string) bool { return health.WasReady(n, service) }

// SlotGone reports whether another node should get this node's slot in a pool with these
// services. This is so if an operator drains the node, or if the node was down or one of
// the services failed there for replace_after.
func SlotGone(n *v1.Node, services []string, policy *v1.Policy, now time.Time) bool {
	if drained(n) || DownForGood(n, policy, now) {
		return true
	}
	for _, service := range services {
		since, limit, failed := failure(n, Assignment(n, service), policy, now)
		if failed && !now.Before(since.Add(max(limit, policy.GetReplaceAfter().AsDuration()))) {
			return true
		}
	}
	return false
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
	since := Report(n, service).GetChangeTime().AsTime()
	until = since.Add(policy.GetReturnAfter().AsDuration())
	return until, !since.After(now) && now.Before(until)
}

// BackoffUntil reports whether a service may not be placed on a node because it failed there,
// and until when.
func BackoffUntil(n *v1.Node, service string, now time.Time) (until time.Time, barred bool) {
	for _, t := range n.GetBackoffs() {
		if t.GetService() == service {
			until = t.GetLastFailureTime().AsTime().Add(Doubled(backoffWait, t.GetFailures()))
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

// failure reports whether a service that should serve on a live node is not ready, since
// when, and how long that is allowed to last.
func failure(n *v1.Node, a *v1.Assignment, policy *v1.Policy, now time.Time) (since time.Time, limit time.Duration, failed bool) {
	if a.GetWanted() != v1.Wanted_WANTED_SERVING {
		return time.Time{}, 0, false
	}
	r := Report(n, a.GetService())
	switch {
	case Serves(r):
		return time.Time{}, 0, false
	case r.GetPortClosed():
		return changedSince(a, r, now), 0, true
	case CheckFailed(r):
		return health.CheckFailedAt(a), checkLimit(a, r, policy, now), true
	}
	since, limit = changedSince(a, r, now), StartDeadline
	failing := r.GetState() == v1.ServiceState_SERVICE_STATE_FAILING
	if failing {
		limit = policy.GetDownAfter().AsDuration()
	}
	if u := a.GetUnreadyTime(); u != nil {
		if until := relapsedUntil(n, a, policy); !failing || until.Before(since.Add(limit)) {
			since, limit = u.AsTime(), until.Sub(u.AsTime())
		}
	}
	return since, limit, true
}

// checkLimit returns how long a check may fail. A start that fails alone has down_after from its first answer.
func checkLimit(a *v1.Assignment, r *v1.ServiceReport, policy *v1.Policy, now time.Time) time.Duration {
	downAfter := policy.GetDownAfter().AsDuration()
	limit := health.CheckLimit(r, downAfter)
	if !health.StartFailsAlone(a, r) {
		return limit
	}
	startTook := changedSince(a, r, now).Sub(health.CheckFailedAt(a))
	return min(limit, startTook+downAfter)
}

// changedSince returns when the state of a service last changed: when its assignment changed,
// or later, when its agent reported a change. It ignores an agent's time that is in the
// future, since that clock is wrong.
func changedSince(a *v1.Assignment, r *v1.ServiceReport, now time.Time) time.Time {
	assigned, reported := a.GetChangeTime().AsTime(), r.GetChangeTime().AsTime()
	if reported.After(assigned) && !reported.After(now) {
		return reported
	}
	return assigned
}

// relapsedUntil returns when a service that was ready, and no longer is, counts as lost.
// That is after down_after, even if its agent restarts it again and again. If Roster
// restarted it, or its node came back from being down, it gets at least StartDeadline. So does
// push, which starts its processes when it leaves its standby.
func relapsedUntil(n *v1.Node, a *v1.Assignment, policy *v1.Policy) time.Time {
	until := a.GetUnreadyTime().AsTime().Add(policy.GetDownAfter().AsDuration())
	var takesOver *timestamppb.Timestamp
	if a.GetService() == background.Push && hasPush(n) {
		takesOver = a.GetUnreadyTime()
	}
	for _, began := range []*timestamppb.Timestamp{a.GetRestartTime(), n.GetReturnTime(), takesOver} {
		if by := began.AsTime().Add(StartDeadline); began != nil && by.After(until) {
			until = by
		}
	}
	return until
}

// MayStillStart reports whether a service that should serve on a live node may still become
// ready in time. For a first start, the time counts from when the agent reported the start.
// For a service that was ready before, see relapsedUntil. r is its last report.
func MayStillStart(n *v1.Node, a *v1.Assignment, r *v1.ServiceReport, policy *v1.Policy, now time.Time) bool {
	since := a.GetChangeTime().AsTime()
	if r.GetState() == v1.ServiceState_SERVICE_STATE_STARTING {
		if a.GetUnreadyTime() != nil {
			return now.Before(relapsedUntil(n, a, policy))
		}
		since = changedSince(a, r, now) // the agent may have restarted the daemon later
	}
	return now.Before(since.Add(StartDeadline))
}

// DownForGood reports whether a node has been down for replace_after.
func DownForGood(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	return n.GetState() == v1.NodeState_NODE_STATE_DOWN && n.GetStateChangeTime() != nil &&
		!now.Before(n.GetStateChangeTime().AsTime().Add(policy.GetReplaceAfter().AsDuration()))
}

func drained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }
