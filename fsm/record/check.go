package record

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// CheckFailed reports whether a service answers although the check of its daemon fails.
func CheckFailed(r *v1.ServiceReport) bool { return health.CheckFailed(r) }

// Fails reports whether the agent reports a failure of a service, by its probe or by its
// check.
func Fails(r *v1.ServiceReport) bool { return health.Fails(r) }

// WithSharedFailures returns copies in which a check that has only ever failed makes its service sick,
// if a node with the same mailboxes is sick, or has not served since it was. Roster does not call it.
func WithSharedFailures(nodes []*v1.Node) []*v1.Node {
	sick := health.FindSickGroups(nodes)
	if len(sick) == 0 {
		return nodes
	}
	return slice.Map(nodes, func(n *v1.Node) *v1.Node {
		for _, r := range n.GetReports() {
			if Ready(n, r.GetService()) && sick.Include(n, r.GetService()) {
				n = withFailedCheck(n, r.GetService())
			}
		}
		return n
	})
}

// NeverPassed reports whether a service is ready, although its check has only ever failed.
func NeverPassed(n *v1.Node, service string) bool {
	return slice.Find(Report(n, service).GetNotices(), (*v1.Notice).GetCode, reasons.CheckNeverPassed) != nil && Ready(n, service)
}

// Proven reports whether a service is ready, and its check has not only ever failed.
func Proven(n *v1.Node, service string) bool { return Ready(n, service) && !NeverPassed(n, service) }

// withFailedCheck returns a node on which a service was ready, and is sick now.
func withFailedCheck(n *v1.Node, service string) *v1.Node {
	r, a := proto.CloneOf(Report(n, service)), CopyAssignment(Assignment(n, service))
	r.CheckFailed, a.UnreadyTime = true, a.GetChangeTime()
	n = Copy(n)
	n.Reports, n.Assignments = With(n.GetReports(), r), slices.Clone(n.GetAssignments())
	n.Assignments[slices.Index(n.Assignments, Assignment(n, service))] = a
	return n
}

// FailsOrDrainsSick is like Fails, and also holds for a service whose check fails while it drains.
func FailsOrDrainsSick(r *v1.ServiceReport) bool { return Fails(r) || r.GetCheckFailed() }

// MayLoseClients reports whether the other nodes decide if a service gets clients.
func MayLoseClients(r *v1.ServiceReport) bool {
	return FailsOrDrainsSick(r) || Serves(r) && CertificateRefused(r)
}

// ChecksFailSince reports whether any service that should serve on a live node has a
// failed check. since is when the last of these checks began to fail.
func ChecksFailSince(n *v1.Node) (since time.Time, fails bool) { return health.ChecksFailSince(n) }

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
		reason = reasons.New(reasons.ServiceStartLate, append(about, "timeout", reasons.Duration(StartDeadline))...)
	}
	return reasons.With(reason, diagnosis.QuoteDetail(report))
}
