package node

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// SlotGone reports whether another node should get this node's slot in a pool with these
// services. This is so if an operator drains the node, or if the node was down or one of
// the services failed there for replace_after.
func SlotGone(n *v1.Node, services []string, policy *v1.Policy, now time.Time) bool {
	if HasDrain(n) || DownForGood(n, policy, now) {
		return true
	}
	for _, service := range services {
		since, limit, failed := Failure(n, Assignment(n, service), policy, now)
		if failed && !now.Before(since.Add(max(limit, policy.GetReplaceAfter().AsDuration()))) {
			return true
		}
	}
	return false
}

// DownForGood reports whether a node has been down for replace_after.
func DownForGood(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	return n.GetState() == v1.NodeState_NODE_STATE_DOWN && n.GetStateChangeTime() != nil &&
		!now.Before(n.GetStateChangeTime().AsTime().Add(policy.GetReplaceAfter().AsDuration()))
}

// Failure reports whether a service that should serve on a live node is not ready, since
// when, and how long that is allowed to last.
func Failure(n *v1.Node, a *v1.Assignment, policy *v1.Policy, now time.Time) (since time.Time, limit time.Duration, failed bool) {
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
		return CheckFailedAt(a), checkLimit(a, r, policy, now), true
	}
	since, limit = changedSince(a, r, now), StartLimit(r)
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
// restarted it, or its node came back from being down, it gets at least its StartLimit. So does
// push, which starts its processes when it leaves its standby.
func relapsedUntil(n *v1.Node, a *v1.Assignment, policy *v1.Policy) time.Time {
	until := a.GetUnreadyTime().AsTime().Add(policy.GetDownAfter().AsDuration())
	var takesOver *timestamppb.Timestamp
	if a.GetService() == background.Push && HasPush(n) {
		takesOver = a.GetUnreadyTime()
	}
	for _, began := range []*timestamppb.Timestamp{a.GetRestartTime(), n.GetReturnTime(), takesOver} {
		if by := began.AsTime().Add(StartLimit(Report(n, a.GetService()))); began != nil && by.After(until) {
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
	return now.Before(since.Add(StartLimit(r)))
}

// Failing returns the reason why a service that should serve on a node is not ready.
func Failing(n *v1.Node, a *v1.Assignment) *v1.Reason {
	report, about := Report(n, a.GetService()), []string{"service", a.GetService(), "node", n.GetId()}
	var reason *v1.Reason
	switch since := a.GetUnreadyTime(); {
	case CheckFailed(report):
		reason = reasons.New(reasons.ServiceCheckFails, about...)
	case Fails(report):
		reason = reasons.New(reasons.ServiceFails, about...)
	case since != nil:
		reason = reasons.New(reasons.ServiceNotReady, append(about, "since", reasons.Time(since.AsTime()))...)
	default:
		reason = reasons.New(reasons.ServiceStartLate, append(about, "timeout", reasons.Duration(StartLimit(report)))...)
	}
	return reasons.With(reason, diagnosis.QuoteDetail(report))
}

// HasPush reports whether a node should run the task push.
func HasPush(n *v1.Node) bool {
	return Assignment(n, background.Push).GetWanted() == v1.Wanted_WANTED_SERVING && Claim(n, background.Push).GetTask()
}
