package health

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Word returns the state as people read it, such as "sick".
func (h Health) Word() string { return reasons.ServiceWord(h.Grade, h.Cause) }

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
