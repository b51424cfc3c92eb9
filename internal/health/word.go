package health

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Word returns the state as people read it, such as "sick".
func (h Health) Word() string { return reasons.ServiceWord(h.Grade, h.Cause) }

// WordInStatus is like Health.Word, for an entry of a status. That has only the signal that gives the grade.
func WordInStatus(h *v1.ServiceHealth) string {
	if len(h.GetSignals()) == 0 {
		return reasons.ServiceWord(h.GetGrade(), "")
	}
	return reasons.ServiceWord(h.GetGrade(), h.GetSignals()[0].GetName())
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
