package fsm

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// editOrder replaces the order with a copy and returns it. The caller may set its fields.
// The values that they point to are shared and must not be changed.
func (d *draft) editOrder() *storev1.RolloutOrder {
	o := d.order
	d.order = &storev1.RolloutOrder{
		Order: o.GetOrder(), Open: o.GetOpen(), AllowBelowFloor: o.GetAllowBelowFloor(), Pause: o.GetPause(),
		FromRevision: o.GetFromRevision(), StartSlots: o.GetStartSlots(), Aborting: o.GetAborting(), Canary: o.GetCanary(),
	}
	return d.order
}

// openOrder records an operator's order that moves services of nodes. Until its
// moves are done, they need no approval. If another order is open, both
// continue as one, and a pause applies to both.
func (d *draft) openOrder() {
	if !d.order.GetOpen() {
		d.order = &storev1.RolloutOrder{Order: d.index, Open: true}
		return
	}
	d.editOrder().Order = d.index
}

// orderTopology records an operator's order to roll out a topology. It replaces
// an open order, but keeps the revision and the slots from which that order
// began. Callers must call it while the previous topology is still in force.
func (d *draft) orderTopology(effective *v1.Topology, allowBelowFloor bool) {
	before := d.order
	d.order = &storev1.RolloutOrder{Order: d.index, Open: true, AllowBelowFloor: allowBelowFloor}
	// The first topology has no canary, because there is no earlier one to go back to.
	if d.revision() > 0 && effective.GetPolicy().GetRollout().GetCanary() > 0 {
		d.order.Canary = &v1.Canary{}
	}
	if before.GetOpen() && before.GetFromRevision() != 0 {
		d.order.FromRevision, d.order.StartSlots = before.GetFromRevision(), before.GetStartSlots()
		return
	}
	if d.order.FromRevision = d.revision(); d.revision() > 0 {
		d.order.StartSlots = d.slots()
	}
}

// slots returns the current slots of all nodes, sorted by pool and node.
func (d *draft) slots() []*v1.Slot {
	var slots []*v1.Slot
	for _, n := range d.nodes.list() {
		of := map[string]bool{}
		for _, a := range n.GetAssignments() {
			if a.GetPool() != "" && !a.GetStandIn() && a.GetWanted() == v1.Wanted_WANTED_SERVING && !of[a.GetPool()] {
				of[a.GetPool()] = true
				slots = append(slots, &v1.Slot{Pool: a.GetPool(), Node: n.GetId()})
			}
		}
	}
	slices.SortFunc(slots, func(a, b *v1.Slot) int {
		return cmp.Or(cmp.Compare(a.GetPool(), b.GetPool()), cmp.Compare(a.GetNode(), b.GetNode()))
	})
	return slots
}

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

// pause pauses the rollout. by is empty if Roster pauses it itself.
func (d *draft) pause(by string, reason *v1.Reason) {
	d.editOrder().Pause = &v1.Pause{Actor: by, CreateTime: d.env.GetTime(), Reason: reason}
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
		d.order.Canary = &v1.Canary{Nodes: d.order.GetCanary().GetNodes()}
	}
	d.emit(&v1.Event{Kind: EventRolloutResumed, Revision: d.revision(), Reason: reasons.Quote(reason)})
	return &storev1.Result{Changed: true}
}

// abortRollout returns the rollout in progress to its start.
func (d *draft) abortRollout(c *storev1.AbortRollout) *storev1.Result {
	if err := checkText("reason", c.GetReason(), maxText); err != nil {
		return invalid(err)
	}
	return d.abort(reasons.Quote(c.GetReason()))
}

// abort creates a new revision with the topology from before the rollout. Until
// that is rolled out, the planner prefers the slots from before the rollout. If
// abort returns a refusal, nothing has changed.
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
	old := d.topologies.get(ordered(from))
	if old == nil {
		return refused(codeFailedPrecondition, reasons.RevisionNotKept, "revision", reasons.Number(from))
	}
	effective, refusal := effectiveOf(old.GetTopology())
	if refusal != nil {
		return refusal
	}
	order := d.editOrder()
	order.Order, order.Pause, order.Canary, order.Aborting = d.index, nil, nil, true
	d.emit(&v1.Event{
		Kind: EventRolloutAborted, Revision: d.revision(), Reason: reason,
		Message: reasons.OfEvent(EventRolloutAborted, "to", reasons.Number(from)),
	})
	d.activateRevision(d.nextRevision(old.GetTopology(), old.GetSource(), from), effective)
	return &storev1.Result{Changed: true}
}

// joinCanary adds the nodes that a wave moved to the canary.
func (d *draft) joinCanary(nodes []string) {
	c := d.order.GetCanary()
	if c == nil || len(nodes) == 0 {
		return
	}
	nodes = slices.Concat(c.GetNodes(), nodes)
	slices.Sort(nodes)
	d.editOrder().Canary = &v1.Canary{Nodes: slices.Compact(nodes), HealthyTime: c.GetHealthyTime(), PromoteTime: c.GetPromoteTime(), Failure: c.GetFailure()}
}

// settleCanary records the leader's decision on the canary.
func (d *draft) settleCanary(c *storev1.SettleCanary) *storev1.Result {
	if c.GetRevision() != d.revision() || c.GetOrder() != d.order.GetOrder() {
		return d.otherOrder()
	}
	if c.GetHealthyTime() != nil && c.GetHealthyTime().CheckValid() != nil {
		return invalid(errors.New("the canary is well since no time"))
	}
	before := d.order.GetCanary()
	if !d.order.GetOpen() || before == nil || d.order.GetPause() != nil {
		return &storev1.Result{}
	}
	switch {
	case c.GetFailure() != nil:
		failure := bounded(c.GetFailure())
		d.editOrder().Canary = &v1.Canary{Nodes: before.GetNodes(), Failure: failure}
		d.emit(&v1.Event{Kind: EventCanaryFailed, Revision: d.revision(), Reason: failure})
		d.afterFailure(reasons.With(reasons.New(reasons.CanaryNotWell), failure))
	case c.GetPassed():
		d.editOrder().Canary = nil
		d.emit(&v1.Event{
			Kind: EventCanaryPassed, Revision: d.revision(),
			Message: reasons.OfEvent(EventCanaryPassed, "count", reasons.Number(len(before.GetNodes()))),
		})
	default:
		next := &v1.Canary{Nodes: before.GetNodes(), HealthyTime: c.GetHealthyTime()}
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

// afterFailure does what the policy says about a failed canary: it goes back to
// the previous topology or pauses the rollout. If it cannot go back, it pauses
// too.
func (d *draft) afterFailure(reason *v1.Reason) {
	if d.effective.GetPolicy().GetRollout().GetOnFail() == v1.OnFail_ON_FAIL_REVERT && d.abort(reason).GetRefusal() == nil {
		return
	}
	d.pause("", reason)
}

// otherOrder refuses a decision of the leader about an order that is no longer
// the current one.
func (d *draft) otherOrder() *storev1.Result {
	return refused(codeAborted, reasons.StaleOrder, "order", reasons.Number(d.order.GetOrder()), "revision", reasons.Number(d.revision()))
}

// RolloutOrder returns the operator's last order that moves services, or nil.
func (s *State) RolloutOrder() *storev1.RolloutOrder { return s.order }
