package health

import (
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Working reports whether clients can use a service on a node: it should serve there, it answers, and no
// failed check counts against it. It may still be impaired, as by its certificate; [Of] has the grade.
//
// Each service that counts for a floor is working. Unlike that rule, this one may change without a schema.
func Working(n *v1.Node, service string) bool { return node.CountsForFloor(n, service) }

// Runs reports whether a service has ended its start and answers, whatever its health.
func Runs(r *v1.ServiceReport) bool { return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING }

// Flags has the fields of a report that say whether a service is ready or lost. Caches compare it.
type Flags struct {
	state                                     v1.ServiceState
	checkFailed, failedLong, gone, portClosed bool
	refusesClients, unsteady, lacksRoom       bool
}

// FlagsOf returns the flags of a report.
func FlagsOf(r *v1.ServiceReport) Flags {
	return Flags{r.GetState(), r.GetCheckFailed(), r.GetCheckFailedLong(), r.GetGone(), r.GetPortClosed(), r.GetRefusesClients(), r.GetUnsteady(), r.GetTooFewNodes() > 0}
}

// EndedWithAgent reports whether a member has found the port of a service closed after its agent had gone.
func EndedWithAgent(r *v1.ServiceReport) bool { return r.GetPortClosed() }

// ReadySince returns when a service that is ready became so, by its agent's clock. Its state does not change
// when its check passes again.
func ReadySince(r *v1.ServiceReport) time.Time {
	return later(r.GetChangeTime().AsTime(), worstOfWorks(r).since)
}

// Clients without a node wait for one start until it is late by lateStart, and at most for slowStart. Most daemons
// need a few seconds.
const (
	lateStart = 10 * time.Second
	slowStart = 30 * time.Second
)

// StartIsInDoubt reports whether a service has not been ready since it was assigned, and has failed or taken long.
// It may still become ready, but clients that have no node must not rely on it alone.
func StartIsInDoubt(n *v1.Node, service string, now time.Time) bool {
	a := node.Assignment(n, service)
	neverReady := a.GetWanted() == v1.Wanted_WANTED_SERVING && !node.WasReady(n, service)
	hasFailed := node.Report(n, service).GetState() == v1.ServiceState_SERVICE_STATE_FAILING
	usual := node.Report(n, service).GetStartDuration().AsDuration()
	return neverReady && (hasFailed || now.Sub(a.GetChangeTime().AsTime()) >= min(usual+lateStart, slowStart))
}

// AnswersSick reports whether a service answers, and only its check fails.
func AnswersSick(r *v1.ServiceReport) bool { return node.CheckFailed(r) }
