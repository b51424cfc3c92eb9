package fsm

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// pauseRollout pauses or resumes the rollout in progress.
func (d *draft) pauseRollout(c *storev1.PauseRollout) *storev1.Result {
	if err := checkText("reason", c.GetReason(), maxText); err != nil {
		return invalid(err)
	}
	switch {
	case !d.order.GetOpen():
		return refused(codeFailedPrecondition, reasons.NoRollout)
	case !c.GetPaused():
		return d.resumeRollout(c.GetReason())
	case d.order.GetPause() != nil:
		return &storev1.Result{}
	}
	d.pause(d.env.GetCaller(), reasons.Quote(c.GetReason()))
	return &storev1.Result{Changed: true}
}

// pause pauses the rollout. by is the operator, or empty for an automatic pause.
func (d *draft) pause(by string, reason *v1.Reason) {
	d.editOrder().Pause = &v1.Pause{Actor: by, CreateTime: d.env.GetTime(), Reason: reason}
	// A new topology ends the pause, so a plan from before it must not be applied.
	if d.since(schema.Fifth) {
		d.planningIndex = d.index
	}
	d.emit(&v1.Event{
		Kind: EventRolloutPaused, Revision: d.revision(), Reason: reason,
	})
}

// resumeRollout resumes the rollout. A failed canary is tested again, because
// resuming means that the cause was fixed and not that the failure can be
// ignored.
func (d *draft) resumeRollout(reason string) *storev1.Result {
	if d.order.GetPause() == nil {
		return refused(codeFailedPrecondition, reasons.NotPaused)
	}
	d.editOrder().Pause = nil
	if d.order.GetCanary() != nil {
		d.order.Canary = unjudged(d.order.GetCanary())
	}
	d.emit(&v1.Event{Kind: EventRolloutResumed, Revision: d.revision(), Reason: reasons.Quote(reason)})
	return &storev1.Result{Changed: true}
}

// abortRollout undoes the rollout in progress; see abort.
func (d *draft) abortRollout(c *storev1.AbortRollout) *storev1.Result {
	if err := checkText("reason", c.GetReason(), maxText); err != nil {
		return invalid(err)
	}
	return d.abort(reasons.Quote(c.GetReason()))
}

// abort creates a new revision with the topology from before the rollout. Until the new
// revision is rolled out, the planner prefers to give nodes their old slots. If abort
// returns a refusal, nothing has changed.
func (d *draft) abort(reason *v1.Reason) *storev1.Result {
	from := d.order.GetFromRevision()
	switch {
	case !d.order.GetOpen():
		return refused(codeFailedPrecondition, reasons.NoRollout)
	case d.order.GetAborting():
		return refused(codeFailedPrecondition, reasons.Aborting, "revision", reasons.Number(from))
	case from == 0:
		return refused(codeFailedPrecondition, reasons.NothingBefore)
	case from == d.revision():
		return refused(codeFailedPrecondition, reasons.NothingBefore, "revision", reasons.Number(from))
	}
	old := d.topologies.get(numberKey(from))
	if old == nil {
		return refused(codeFailedPrecondition, reasons.RevisionNotKept, "revision", reasons.Number(from))
	}
	effective, refusal := d.effectiveOf(old.GetTopology())
	if refusal != nil {
		return refusal
	}
	d.sizeForOrder(effective, nil)
	order := d.editOrder()
	order.Order, order.Pause, order.Canary, order.Aborting = d.index, nil, nil, true
	d.emit(&v1.Event{
		Kind: EventRolloutAborted, Revision: d.revision(), Reason: reason,
		Message: reasons.OfEvent(EventRolloutAborted, "to", reasons.Number(from)),
	})
	d.activateRevision(d.nextRevision(old.GetTopology(), old.GetSource(), from), effective)
	return &storev1.Result{Changed: true}
}

// joinCanary adds nodes to the canary, if the rollout has a canary.
func (d *draft) joinCanary(nodes []string) {
	c := d.order.GetCanary()
	if c == nil || len(nodes) == 0 {
		return
	}
	nodes = slices.Concat(c.GetNodes(), nodes)
	slices.Sort(nodes)
	next := unjudged(c)
	next.Nodes = slices.Compact(nodes)
	next.HealthyTime, next.PromoteTime, next.Failure = c.GetHealthyTime(), c.GetPromoteTime(), c.GetFailure()
	d.editOrder().Canary = next
}

// unjudged returns a copy of a canary without the leader's decisions.
func unjudged(c *v1.Canary) *v1.Canary {
	return &v1.Canary{Nodes: c.GetNodes(), StartTime: c.GetStartTime(), KnownEvidence: c.GetKnownEvidence()}
}

// settleCanary records the leader's decision on the canary.
func (d *draft) settleCanary(c *storev1.SettleCanary) *storev1.Result {
	if c.GetRevision() != d.revision() || c.GetOrder() != d.order.GetOrder() {
		return d.staleOrder()
	}
	if c.GetHealthyTime() != nil && c.GetHealthyTime().CheckValid() != nil {
		return invalid(errors.New("the canary's healthy_time is not a valid time"))
	}
	before := d.order.GetCanary()
	if !d.order.GetOpen() || before == nil || d.order.GetPause() != nil {
		return &storev1.Result{}
	}
	switch {
	case c.GetFailure() != nil:
		failure := boundReason(c.GetFailure())
		d.editOrder().Canary = unjudged(before)
		d.order.Canary.Failure = failure
		d.emit(&v1.Event{Kind: EventCanaryFailed, Revision: d.revision(), Reason: failure})
		d.handleCanaryFailure(reasons.With(reasons.New(reasons.CanaryNotWell), failure))
	case c.GetPassed():
		d.editOrder().Canary = nil
		d.emit(&v1.Event{
			Kind: EventCanaryPassed, Revision: d.revision(),
			Message: reasons.OfEvent(EventCanaryPassed, "count", reasons.Number(len(before.GetNodes()))),
		})
	default:
		next := unjudged(before)
		next.HealthyTime = c.GetHealthyTime()
		if bake := d.effective.GetPolicy().GetRollout().GetBake(); next.GetHealthyTime() != nil {
			next.PromoteTime = timestamppb.New(next.GetHealthyTime().AsTime().Add(bake.AsDuration()))
		}
		if next.GetHealthyTime().AsTime().Equal(before.GetHealthyTime().AsTime()) && (next.GetHealthyTime() == nil) == (before.GetHealthyTime() == nil) {
			return &storev1.Result{}
		}
		d.editOrder().Canary = next
	}
	return &storev1.Result{Changed: true}
}

// handleCanaryFailure aborts or pauses the rollout, as the policy says. If the abort is
// refused, it pauses the rollout instead.
func (d *draft) handleCanaryFailure(reason *v1.Reason) {
	if d.effective.GetPolicy().GetRollout().GetOnFail() == v1.OnFail_ON_FAIL_REVERT && d.abort(reason).GetRefusal() == nil {
		return
	}
	d.pause("", reason)
}

// settleRollout closes the operator's order, and deletes the approvals and rejections of
// plans that have no moves left.
func (d *draft) settleRollout(c *storev1.SettleRollout) *storev1.Result {
	if c.GetRevision() != d.revision() || c.GetOrder() != d.order.GetOrder() {
		return d.staleOrder()
	}
	if d.order.GetPause() != nil || d.order.GetCanary() != nil {
		return refused(codeFailedPrecondition, reasons.Unsettled, "revision", reasons.Number(d.revision()))
	}
	result := &storev1.Result{Changed: d.forgetDecisions(c.GetVoid()...)}
	if d.order.GetOpen() {
		d.order = &storev1.RolloutOrder{Order: d.order.GetOrder()}
		d.emit(&v1.Event{Kind: EventRolloutSettled, Revision: d.revision()})
		result.Changed = true
	}
	return result
}
