package health

import (
	"slices"

	"roster/internal/lookup"
	v1 "roster/proto/roster/v1"
)

// This file says whether the work of a maintenance has harmed a node.

// Accepted returns the grade that is enough for a service after work on its node: the one that it has
// now. A service that is not ready yet need not become better than its best peer. Without any peer,
// nothing shows that its check can pass.
func (p Peers) Accepted(n *v1.Node, service string) Grade {
	ofPeers := Unknown
	if p.AnyReady(n, service) {
		ofPeers = p.Expected(n, service)
	}
	return max(Of(n, service).Outlook, ofPeers)
}

// Worse reports whether a service is worse than the entry of its node in a maintenance accepts.
func Worse(n *v1.Node, service string, e *v1.MaintenanceNode) bool {
	if len(e.GetAcceptedGrades()) > 0 {
		return subjectOf(n, service).afterWork() > max(e.GetAcceptedGrades()[service], Good)
	}
	// The maintenance began before schema 4, which recorded only the checks without a clear result.
	unclear := healthNotice(subjectOf(n, service).report) != nil
	return unclear && !slices.Contains(e.GetUncheckedServices(), service)
}

// afterWork is Health.Outlook, but ignores a stopped daemon whose last check failed before its stop.
// That check runs again only after a start, so a maintenance would wait for ever.
func (s subject) afterWork() Grade {
	runs := s.shouldServe || lookup.Daemon(s.node, lookup.Claim(s.node, s.service).GetDaemon()).GetRunning()
	worst := Good
	for i := range signals {
		kind := &signals[i]
		r := kind.readFrom(s)
		untried := kind.name == Works && r.value == NoResult && !runs
		if !r.temporary && !untried {
			worst = max(worst, kind.gradeOf(r))
		}
	}
	return worst
}

// FailsACheck reports whether a check of a service fails that has passed on its node or on a peer.
// The service may be stopped.
func FailsACheck(n *v1.Node, service string) bool {
	s := subjectOf(n, service)
	for i := range signals {
		if kind := &signals[i]; kind.isCheck() && kind.readFrom(s).counts() {
			return true
		}
	}
	return false
}
