package health

import (
	"slices"
	"time"

	"roster/internal/node"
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
		return Of(n, service).Outlook > max(GradeOf(e.GetAcceptedGrades()[service]), Good)
	}
	// The maintenance began before schema 4, which recorded only the checks without a clear result.
	unclear := healthNotice(subjectOf(n, service).report) != nil
	return unclear && !slices.Contains(e.GetUncheckedServices(), service)
}

// doubtFailsAfter is how long a changed node keeps its clients although its check has lost its result.
const doubtFailsAfter = 30 * time.Second

// StaysInDoubt reports whether the check of a service has had no result for too long in its bake. The work may have
// made it refuse all mail, and clients can use its peers.
func StaysInDoubt(n *v1.Node, service string, e *v1.MaintenanceNode, now time.Time) bool {
	works := worstOfWorks(node.Report(n, service))
	since := later(e.GetChangeTime().AsTime(), works.since)
	return Working(n, service) && Worse(n, service, e) && works.value == NoResult && now.Sub(since) >= doubtFailsAfter
}

// AwaitsStart reports whether a service has its grade from a check that failed before its daemon
// stopped. Only a start can show a repair.
func AwaitsStart(n *v1.Node, service string) bool {
	s := subjectOf(n, service)
	runs := s.shouldServe || node.Daemon(n, node.Claim(n, service).GetDaemon()).GetRunning()
	return !runs && worstOfWorks(s.report).value == NoResult && s.health().Outlook == Unknown
}

// MustPassAgain reports whether a check of a service has failed during a maintenance, and has not passed
// since. To stop the daemon does not end a failure. A check that has passed nowhere does not count.
func MustPassAgain(n *v1.Node, service string, e *v1.MaintenanceNode) bool {
	if AwaitsStart(n, service) {
		// If the grade was unknown at the start, the failure is older, or the check has passed nowhere.
		return len(e.GetAcceptedGrades()) > 0 && GradeOf(e.GetAcceptedGrades()[service]) != Unknown
	}
	s := subjectOf(n, service)
	for i := range signals {
		if kind := &signals[i]; kind.isCheck() && kind.readFrom(s).counts() {
			return true
		}
	}
	return false
}
