package record

import (
	"time"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// checkPatience is the minimum time before a service with a failed check counts as lost.
// When a shared database fails, each agent notices it at its next check. After this time
// all agents have noticed it, so safe mode begins before any service is moved. The API fixes
// the same time for ServiceReport.check_failed_long.
const checkPatience = 60 * time.Second

// CheckFailed reports whether a service answers although the check of its daemon fails.
func CheckFailed(r *v1.ServiceReport) bool {
	return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && r.GetCheckFailed()
}

// Fails reports whether the agent reports a failure of a service, by its probe or by its
// check.
func Fails(r *v1.ServiceReport) bool {
	return r.GetState() == v1.ServiceState_SERVICE_STATE_FAILING || CheckFailed(r)
}

// FailsOrDrainsSick is like Fails, and also holds for a service whose check fails while it drains.
func FailsOrDrainsSick(r *v1.ServiceReport) bool { return Fails(r) || r.GetCheckFailed() }

// MayLoseClients reports whether the other nodes decide if a service gets clients.
func MayLoseClients(r *v1.ServiceReport) bool {
	return FailsOrDrainsSick(r) || Serves(r) && CertificateRefused(r)
}

// checkFailedSince returns when the check first failed, by the leader's clock.
func checkFailedSince(a *v1.Assignment) time.Time {
	if a.GetUnreadyTime() != nil {
		return a.GetUnreadyTime().AsTime()
	}
	return a.GetChangeTime().AsTime()
}

// ChecksFailSince reports whether any service that should serve on a live node has a
// failed check. since is when the last of these checks began to fail.
func ChecksFailSince(n *v1.Node) (since time.Time, fails bool) {
	if !Live(n) {
		return time.Time{}, false
	}
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_SERVING || !CheckFailed(Report(n, a.GetService())) {
			continue
		}
		if at := checkFailedSince(a); !fails || at.After(since) {
			since, fails = at, true
		}
	}
	return since, fails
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
		reason = reasons.New(reasons.ServiceStartLate, append(about, "timeout", reasons.Duration(StartDeadline))...)
	}
	return reasons.With(reason, reasons.Quote(report.GetDetail()))
}
