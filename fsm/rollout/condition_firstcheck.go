package rollout

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// awaitsFirstCheck refuses to take a ready service away while another node is ready for it only by the
// verdict of an earlier agent process. The check's time limit ends this wait. Starts of a repair go on.
func awaitsFirstCheck(w *wave) rule[change] {
	if w.Heard == nil {
		return rule[change]{}
	}
	unchecked := map[string][]*task{}
	for _, t := range w.tasks {
		if t.phase == ready && t.report.GetUnchecked() {
			unchecked[t.service] = append(unchecked[t.service], t)
		}
	}
	return rule[change]{check: func(c change) *refusal {
		if c.kind != v1.Action_ACTION_DRAIN && c.cause == v1.Cause_CAUSE_REPAIR {
			return nil
		}
		for _, t := range c.lost {
			for _, other := range unchecked[t.service] {
				if other != t {
					return &refusal{temporary: true, why: reasons.With(t.is(reasons.ServiceStays), other.is(reasons.ServiceUnchecked))}
				}
			}
		}
		return nil
	}}
}
