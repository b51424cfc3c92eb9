package node

import (
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// CountsForFloor reports whether a service on a node counts for its floors, which the API calls ready. The
// service must be assigned to serve there, its last report must pass [Serves], and the node must be up or
// suspect. The service must not be [Unplaced].
//
// That does not mean that the service works: its check may never have passed, or its certificate
// may have expired. To choose between nodes, or to let one leave, ask package health.
func CountsForFloor(n *v1.Node, service string) bool {
	return Verdict(n, service) == v1.Verdict_VERDICT_READY && !Unplaced(n, service)
}

// Verdict returns what is known about a service that should serve on a node. A service that drains
// or is not assigned has no verdict.
func Verdict(n *v1.Node, service string) v1.Verdict {
	switch {
	case Assignment(n, service).GetWanted() != v1.Wanted_WANTED_SERVING:
		return v1.Verdict_VERDICT_UNSPECIFIED
	case !Live(n):
		return v1.Verdict_VERDICT_SILENT
	case Serving(n, service):
		return v1.Verdict_VERDICT_READY
	case Closed(n, service):
		return v1.Verdict_VERDICT_GONE
	}
	return v1.Verdict_VERDICT_SICK
}

// Serving reports whether a service serves according to the agent's last report: it
// answers, and the check of its daemon does not fail.
func Serving(n *v1.Node, service string) bool { return Serves(Report(n, service)) }

// Serves reports whether a service answers, and the check of its daemon does not fail.
func Serves(r *v1.ServiceReport) bool {
	return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && !r.GetCheckFailed()
}

// CheckFailed reports whether a service answers although the check of its daemon fails.
func CheckFailed(r *v1.ServiceReport) bool {
	return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && r.GetCheckFailed()
}

// Fails reports whether the agent reports a failure of a service, by its probe or by its
// check.
func Fails(r *v1.ServiceReport) bool {
	return r.GetState() == v1.ServiceState_SERVICE_STATE_FAILING || CheckFailed(r)
}

// WasReady reports whether a service is ready on a node, or was at some time since it
// started there. A service that never was ready is a failed start, and no client lost it.
func WasReady(n *v1.Node, service string) bool {
	a := Assignment(n, service)
	return a.GetWanted() == v1.Wanted_WANTED_SERVING && (a.GetUnreadyTime() != nil || Serves(Report(n, service)))
}

// Closed reports whether the last report proves that a service accepts no connections.
func Closed(n *v1.Node, service string) bool {
	r := Report(n, service)
	if r.GetState() != v1.ServiceState_SERVICE_STATE_FAILING {
		return r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING
	}
	// Stored reports may lack `gone`. A start that is retried or never worked shows it too.
	return r.GetGone() || r.GetPortClosed() || r.GetRetryTime() != nil || !WasReady(n, service)
}

// StillRuns reports whether a service on a node still runs, so that a drain can be undone
// without a start.
func StillRuns(n *v1.Node, service string) bool {
	switch Report(n, service).GetState() {
	case v1.ServiceState_SERVICE_STATE_SERVING, v1.ServiceState_SERVICE_STATE_DRAINING, v1.ServiceState_SERVICE_STATE_DRAINED:
		return true
	}
	return false
}

// Exists reports whether a service may accept clients, whatever its health. One that starts counts, since
// agents also report that state for a service that answers and waits for its first check.
func Exists(r *v1.ServiceReport) bool {
	switch r.GetState() {
	case v1.ServiceState_SERVICE_STATE_SERVING, v1.ServiceState_SERVICE_STATE_STARTING:
		return true
	case v1.ServiceState_SERVICE_STATE_FAILING:
		return !r.GetGone() && !r.GetPortClosed() && r.GetRetryTime() == nil
	}
	return false
}

// CountsUnproven reports whether a service counts for a floor, although its check has only ever failed.
func CountsUnproven(n *v1.Node, service string) bool {
	return slice.Find(Report(n, service).GetNotices(), (*v1.Notice).GetCode, reasons.CheckNeverPassed) != nil && CountsForFloor(n, service)
}

// FailedClients reports whether the real clients of a service that no verifier tests have failed, and none has worked
// since. Its agent soon calls such a service ready again, but only to try further clients.
func FailedClients(u *v1.Unproven) bool { return u.GetFailure() != nil && !u.GetAwaitsTest() }
