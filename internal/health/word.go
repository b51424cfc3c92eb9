package health

import (
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Word returns the state as people read it, such as "sick".
func (h Health) Word() string { return reasons.ServiceWord(h.Grade.Proto(), h.Cause) }

// NotWorking returns the reason for a service that clients cannot use. It says whether the service fails its check
// or is still starting, where the report shows that.
func NotWorking(n *v1.Node, service string) *v1.Reason {
	r, shouldServe := node.Report(n, service), node.Assignment(n, service).GetWanted() == v1.Wanted_WANTED_SERVING
	isStopped := r.GetState() == v1.ServiceState_SERVICE_STATE_STOPPED
	notBegun := r == nil || isStopped && node.AgentLags(n)
	starting := shouldServe && (notBegun || r.GetState() == v1.ServiceState_SERVICE_STATE_STARTING)
	return reasons.New(reasons.ServiceNotReady, "service", service, "node", n.GetId(),
		"sick", reasons.Flag(node.CheckFailed(r)), "starting", reasons.Flag(starting))
}

// WordOf is like Health.Word, for the health in an answer of the API.
func WordOf(h *v1.ServiceHealth) string {
	cause := ""
	for _, s := range h.GetSignals() {
		if s.GetValue() != False {
			continue
		}
		cause = s.GetName()
		// A check that has passed nowhere may not count, so a later signal is the more likely cause.
		if !isCheck(s) || !readingOf(s).neverPassed {
			break
		}
	}
	return reasons.ServiceWord(h.GetGrade(), cause)
}

// WordOfVerdict is like Health.Word, for an endpoint. It returns "" if the endpoint has no verdict.
func WordOfVerdict(verdict v1.Verdict) string {
	switch verdict {
	case v1.Verdict_VERDICT_READY:
		return reasons.WordReady
	case v1.Verdict_VERDICT_SICK:
		return reasons.WordSick
	case v1.Verdict_VERDICT_GONE:
		return reasons.WordStopped
	case v1.Verdict_VERDICT_SILENT:
		return reasons.WordDown
	}
	return ""
}
