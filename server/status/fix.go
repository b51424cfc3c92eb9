package status

import (
	"net"
	"slices"

	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/internal/background"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addFixes reports what the operator can do, with the exact command.
func (t *sentenceWriter) addFixes() {
	if t.in.Pace.unsteady() {
		t.addNew(reasons.FixLeaderChanges, "flags", t.in.Pace.Flags)
	}
	t.addIdentityFixes()
	addEach(t, slice.Filter(t.s.GetPlans(), isUndecided), func(p *v1.ProposedPlan) *v1.Reason {
		code := reasons.FixDecidePlan
		if p.GetState() == v1.PlanState_PLAN_STATE_OFF {
			code = reasons.FixShowPlan
		}
		return reasons.New(code, "plan", p.GetId(), "policy", enum.Word(p.GetCause()), "moves", reasons.Number(len(rollout.PlanMoves(p.GetPlan()))))
	})
	t.addRolloutFixes()
	if t.s.GetSafeMode().GetSilentNodeCount() > 1 { // a single silent node has probably failed
		if host, port, err := net.SplitHostPort(t.in.State.Member(t.in.Leader).GetAddress()); err == nil {
			t.addNew(reasons.FixCheckNetwork, "address", host+" "+port)
		}
	}
	addEach(t, t.s.GetFreezes(), func(f *v1.Freeze) *v1.Reason {
		return reasons.New(reasons.FixUnfreeze, "freeze", f.GetId(), "scope", f.GetScope(), "urgent", reasons.Flag(t.s.GetState() == v1.StatusState_STATUS_STATE_FLOOR_BROKEN))
	})
	t.addFirstNode(reasons.FixAdoptNode, isAhead)
	t.addNodes(reasons.FixFreezeFile, isFrozen)
	addEach(t, slice.Filter(t.f.nodes, t.withoutSlot), func(n *v1.Node) *v1.Reason { return reasons.New(reasons.FixAddToPool, "node", n.GetId()) })
	if t.s.GetTopology() != nil {
		t.addFirstNode(reasons.FixActivateNode, func(n *v1.Node) bool { return record.Observes(n) && !t.withoutSlot(n) })
	}
	t.addFirstNode(reasons.FixUndrainNode, func(n *v1.Node) bool { return isDrained(n) && !t.inMaintenance(n) && !t.leftOpen(n) })
	if cordoned := slice.Filter(t.f.nodes, isCordoned); len(cordoned) > 0 {
		fix := reasons.New(reasons.FixUncordonNode, "node", cordoned[0].GetId(), "urgent", reasons.Flag(len(t.s.GetShortages()) > 0))
		t.add(reasons.With(fix, cordoned[0].GetSettings().GetCordonReason()))
	}
	if backoffs := t.f.backoffs(t.in.Now); len(backoffs) > 0 {
		t.addNew(reasons.FixRetryService, "node", backoffs[0].node)
	}
	switch {
	case t.s.GetTopology() != nil || t.in.State.Cluster() == nil:
	case len(t.nodeIDs(record.Observes)) > 0:
		t.addNew(reasons.FixImportTopology)
	default:
		t.addNew(reasons.FixApplyTopology)
	}
}

// isUndecided reports whether the operator has not decided on a plan.
func isUndecided(p *v1.ProposedPlan) bool {
	return p.GetState() == v1.PlanState_PLAN_STATE_PENDING || p.GetState() == v1.PlanState_PLAN_STATE_OFF
}

// withoutSlot reports whether a node is in observe mode and runs a service that Roster
// would drain or stop after activation.
func (t *sentenceWriter) withoutSlot(n *v1.Node) bool {
	if len(record.UnplacedServices(n)) > 0 {
		return !slices.ContainsFunc(t.f.moves, func(m *v1.Move) bool { return m.GetNode() == n.GetId() })
	}
	return record.Observes(n) && slices.ContainsFunc(t.f.held, func(h rollout.Held) bool {
		ends := h.Move.GetAction() == v1.Action_ACTION_DRAIN || h.Move.GetAction() == v1.Action_ACTION_STOP
		return ends && h.Move.GetNode() == n.GetId() && !background.Is(record.Claim(n, h.Move.GetService()))
	})
}
