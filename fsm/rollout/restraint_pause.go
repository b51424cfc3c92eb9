package rollout

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// paused holds back moves while the operator pauses the rollout. Repairs go on.
func paused(w *wave, m move) *refusal {
	p := w.Restraints.Pause
	if p == nil || m.GetCause() == v1.Cause_CAUSE_REPAIR {
		return nil
	}
	return &refusal{why: PauseReason(p)}
}

// PauseReason returns who paused a rollout, since when and why. It omits the details of a
// canary failure, because the rollout reports them separately.
func PauseReason(p *v1.Pause) *v1.Reason {
	args := []string{"actor", p.GetActor(), "since", reasons.Time(p.GetCreateTime().AsTime())}
	if p.GetReason().GetCode() == reasons.CanaryNotWell {
		return reasons.New(reasons.RolloutPaused, append(args, "canary", reasons.Flag(true))...)
	}
	return reasons.With(reasons.New(reasons.RolloutPaused, args...), p.GetReason())
}
