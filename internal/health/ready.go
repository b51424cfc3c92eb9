package health

import (
	"roster/internal/lookup"
	v1 "roster/proto/roster/v1"
)

// This file has what "ready" has meant in all releases. Apply uses it, so a change needs a schema.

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
	a := lookup.Assignment(n, service)
	return a.GetWanted() == v1.Wanted_WANTED_SERVING && (a.GetUnreadyTime() != nil || Serves(lookup.Report(n, service)))
}

// Closed reports whether the last report proves that a service accepts no connections.
func Closed(n *v1.Node, service string) bool {
	r := lookup.Report(n, service)
	if r.GetState() != v1.ServiceState_SERVICE_STATE_FAILING {
		return r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING
	}
	// Agents before 0.3.0 do not say `gone`. A start that is retried or never worked shows it too.
	return r.GetGone() || r.GetPortClosed() || r.GetRetryTime() != nil || !WasReady(n, service)
}

// Runs reports whether a service has ended its start and answers, whatever its health.
func Runs(r *v1.ServiceReport) bool { return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING }

// Flags has the released fields of a report that say whether a service is ready or lost. Caches compare it.
type Flags struct {
	state                                     v1.ServiceState
	checkFailed, failedLong, gone, portClosed bool
	refusesClients                            bool
}

// FlagsOf returns the flags of a report.
func FlagsOf(r *v1.ServiceReport) Flags {
	return Flags{r.GetState(), r.GetCheckFailed(), r.GetCheckFailedLong(), r.GetGone(), r.GetPortClosed(), r.GetRefusesClients()}
}

// EndedWithAgent reports whether a member has found the port of a service closed after its agent had gone.
func EndedWithAgent(r *v1.ServiceReport) bool { return r.GetPortClosed() }
