package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/internal/node"
	"roster/proto/naming"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// decidePlan stores the operator's decision on a proposed plan. It replaces the
// previous decision for the same cause. The caller has already checked that
// Roster still proposes this plan. Moves that are no longer possible are
// refused one by one later.
func (d *draft) decidePlan(c *storev1.DecidePlan) *storev1.Result {
	a := c.GetApproval()
	if err := checkDecision(c); err != nil {
		return invalid(err)
	}
	name, who := "rebalance", d.effective.GetPolicy().GetRebalance()
	if a.GetCause() == v1.Cause_CAUSE_REPAIR {
		name, who = "repair", d.effective.GetPolicy().GetRepair()
	}
	switch {
	case d.effective == nil:
		return refused(codeFailedPrecondition, reasons.NoTopology)
	case who == v1.Automation_AUTOMATION_OFF:
		return refused(codeFailedPrecondition, reasons.NotAsked, "policy", name, "automation", "off")
	case who != v1.Automation_AUTOMATION_APPROVE:
		return refused(codeFailedPrecondition, reasons.NotAsked, "policy", name, "automation", "auto")
	}
	if c.GetService() != "" {
		// The leader has this plan only in memory, and looks for the event.
		return d.announceDecision(c, "policy", name, "service", c.GetService())
	}
	kept := &v1.Approval{
		Id: a.GetId(), Cause: a.GetCause(), Rejected: a.GetRejected(),
		Actor: d.env.GetCaller(), DecideTime: d.env.GetTime(), Reason: a.GetReason(),
	}
	for _, m := range a.GetMoves() {
		kept.Moves = append(kept.Moves, &v1.Move{
			Service: m.GetService(), Pool: m.GetPool(), Node: m.GetNode(), Action: m.GetAction(),
			Reason: boundReason(m.GetReason()), Cause: m.GetCause(), StandIn: m.GetStandIn(),
		})
	}
	approvals := slices.DeleteFunc(slices.Clone(d.approvals), func(old *v1.Approval) bool { return old.GetCause() == kept.GetCause() })
	approvals = append(approvals, kept)
	slices.SortFunc(approvals, func(a, b *v1.Approval) int { return cmp.Compare(a.GetCause(), b.GetCause()) })
	d.approvals = approvals
	return d.announceDecision(c, "policy", name, "moves", reasons.Number(len(kept.GetMoves())))
}

// announceDecision emits the event of a decision. args describe the plan.
func (d *draft) announceDecision(c *storev1.DecidePlan, args ...string) *storev1.Result {
	a := c.GetApproval()
	event := &v1.Event{
		Kind: EventPlanApproved, Revision: d.revision(), Service: c.GetService(), Reason: a.GetReason(),
		Message: reasons.New(reasons.PlanApproved, append(args, "plan", a.GetId())...),
	}
	if a.GetRejected() {
		event.Kind, event.Message.Code = EventPlanRejected, reasons.PlanRejected
	}
	d.emit(event)
	return &storev1.Result{Changed: true}
}

func checkDecision(c *storev1.DecidePlan) error {
	a := c.GetApproval()
	if err := cmp.Or(checkIdentifier("plan id", a.GetId()), checkText("reason", quotedText(a.GetReason()), maxText)); err != nil {
		return err
	}
	switch {
	case c.GetService() != "" && (a.GetCause() != v1.Cause_CAUSE_REBALANCE || len(a.GetMoves()) > 0):
		return errors.New("a plan to end sessions must have the cause rebalance, and no move")
	case c.GetService() != "":
		return naming.Err(naming.Plain(c.GetService()))
	case a.GetCause() != v1.Cause_CAUSE_REPAIR && a.GetCause() != v1.Cause_CAUSE_REBALANCE:
		return errors.New("the plan's cause must be repair or rebalance")
	case len(a.GetMoves()) == 0:
		return errors.New("the plan has no move")
	case len(a.GetMoves()) > maxMovesInPlan:
		return fmt.Errorf("the plan has %d moves; at most %d", len(a.GetMoves()), maxMovesInPlan)
	}
	for _, m := range a.GetMoves() {
		if err := checkMove(m); err != nil {
			return fmt.Errorf("move of %.80q on %.80q: %w", m.GetService(), m.GetNode(), err)
		}
	}
	return nil
}

func checkMove(m *v1.Move) error {
	if _, known := v1.Action_name[int32(m.GetAction())]; !known || m.GetAction() == v1.Action_ACTION_UNSPECIFIED {
		return errors.New("the action is unknown")
	}
	return cmp.Or(naming.Err(naming.NodeID(m.GetNode())), naming.Err(naming.Plain(m.GetService())), checkText("pool", m.GetPool(), maxName))
}

// forgetDecisions deletes the approvals and rejections of plans whose moves are all done or
// impossible. It also deletes those whose plan id is in void. It reports whether it deleted
// any.
func (d *draft) forgetDecisions(void ...string) bool {
	left := slices.DeleteFunc(slices.Clone(d.approvals), func(a *v1.Approval) bool {
		return slices.Contains(void, a.GetId()) || !slices.ContainsFunc(a.GetMoves(), d.pending)
	})
	if len(left) == len(d.approvals) {
		return false
	}
	d.approvals = left
	return true
}

// forgetApprovedMoves takes the moves of a node in a pool out of all approvals. An approval keeps the
// moves that are done. If a restore undoes one of them, it would otherwise be allowed a second time.
func (d *draft) forgetApprovedMoves(node, pool string) {
	var left []*v1.Approval
	for _, a := range d.approvals {
		if !a.GetRejected() {
			a = proto.CloneOf(a)
			a.Moves = slices.DeleteFunc(a.Moves, func(m *v1.Move) bool { return m.GetNode() == node && m.GetPool() == pool })
		}
		if len(a.GetMoves()) > 0 {
			left = append(left, a)
		}
	}
	d.approvals = left
}

// pending reports whether a move of a plan is still to be done. It returns true
// for a move that only a freeze prevents.
func (d *draft) pending(m *v1.Move) bool {
	n := d.nodes.get(m.GetNode())
	if n == nil {
		return false
	}
	have := node.Assignment(n, m.GetService())
	if m.GetAction() == v1.Action_ACTION_STOP {
		// A stop is pending while the assignment exists, even if a drain must come first.
		return have != nil
	}
	if m.GetAction() == v1.Action_ACTION_START && have == nil {
		// A suspect node may soon be up again.
		return n.GetState() != v1.NodeState_NODE_STATE_DOWN && d.poolServes(m.GetPool(), m.GetService()) && node.Claim(n, m.GetService()) != nil
	}
	return d.impossible(n, m) == nil && effect.Assignment(n, have, m, d.at()) != have
}

// Approvals returns the operator's decisions on proposed plans, at most one for
// each cause. Callers must not change the slice.
func (s *State) Approvals() []*v1.Approval { return s.approvals }
