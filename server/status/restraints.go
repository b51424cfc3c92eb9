package status

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/freeze"
	"roster/fsm/rollout"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
	"roster/server/status/problems"
)

// This file has what keeps Roster from acting. Beside a failure, a restraint is a part of that finding.

// freezesInForce returns the freezes that have not ended, oldest first.
func freezesInForce(all []*v1.Freeze, now time.Time) []*v1.Freeze {
	in := slice.Filter(all, func(f *v1.Freeze) bool { return freeze.InForce(f, now) })
	slices.SortStableFunc(in, func(a, b *v1.Freeze) int { return a.GetCreateTime().AsTime().Compare(b.GetCreateTime().AsTime()) })
	return in
}

func (t *sources) freezes() []*problem {
	held, isDue := t.heldRepair()
	urgent := t.canAct() && (anyBelow(t.s, (*v1.ServiceStatus).GetFloorInForce) || t.f.users.Offline > 0)
	return some(t.s.GetFreezes(), func(f *v1.Freeze) *problem {
		r := reasons.With(reasons.New(reasons.Frozen, t.until(f.GetExpireTime(), "scope", f.GetScope(), "actor", f.GetActor())...), f.GetReason())
		unfreeze := reasons.New(reasons.FixUnfreeze, "freeze", f.GetId(), "scope", f.GetScope(), "urgent", reasons.Flag(urgent))
		p := newProblem(problems.Frozen, r).Is(freezeOf(f.GetScope())...).Advises(unfreeze)
		p.Planned = true
		if held.GetCode() != reasons.Frozen || held.GetArgs()["scope"] != f.GetScope() {
			return p
		}
		p.Adds = problems.Addition{Actions: present(reasons.With(reasons.New(reasons.RepairHeld), r)), Rank: rankRestraint}
		if isDue {
			p.Adds.Next = t.ifUsersLackNodes(unfreeze)
		}
		return p.Follows(worstLoss, anyFloor)
	})
}

// heldRepair returns why a repair does not begin, or nil. isDue is false if it also waits for other checks.
func (t *sources) heldRepair() (why *v1.Reason, isDue bool) {
	for _, cause := range slice.Map(t.f.users.Outages, causeOfOutage) {
		frozen := slice.Find(cause.GetDetails(), (*v1.Reason).GetCode, reasons.Frozen)
		if cause.GetCode() == reasons.UserHostFails && frozen != nil {
			return frozen, true
		}
	}
	for _, h := range t.f.held {
		if h.Move.GetCause() == v1.Cause_CAUSE_REPAIR {
			return h.Why, true
		}
	}
	if t.repairTime().IsZero() || t.s.GetSafeMode() != nil {
		return nil, false
	}
	for _, f := range t.s.GetFreezes() {
		if t.forbidsStandIn(f, t.losses[0]) {
			return freeze.Reason(f), false
		}
	}
	return nil, false
}

// forbidsStandIn reports whether a freeze lets no node stand in for a service of a loss.
func (t *sources) forbidsStandIn(f *v1.Freeze, l *loss) bool {
	for id, services := range l.services {
		for _, service := range services {
			start := &v1.Move{Service: service, Pool: node.Assignment(t.in.State.Node(id), service).GetPool()}
			if freeze.Covers(f.GetScope(), &v1.Node{}, start) {
				return true
			}
		}
	}
	return false
}

// ifANodeHelps makes a step that allows a repair the next one, unless another node would not help users.
func (t *sources) ifANodeHelps(step *v1.Reason) func([]*v1.Reason) *v1.Reason {
	storeFails := len(t.losses) > 0 && t.sharesStore(t.losses[0])
	return func(effects []*v1.Reason) *v1.Reason {
		if storeFails || explain.AnyIs(effects, reasons.UsersOffline) {
			return nil
		}
		return step
	}
}

// ifUsersLackNodes is like ifANodeHelps, for a step that overrules an operator.
func (t *sources) ifUsersLackNodes(step *v1.Reason) func([]*v1.Reason) *v1.Reason {
	return func(effects []*v1.Reason) *v1.Reason {
		if !explain.AnyIs(effects, reasons.EffectBelowFloor, reasons.EffectUnserved) {
			return nil
		}
		return t.ifANodeHelps(step)(effects)
	}
}

// repairTime returns until when a broken floor waits for the nodes whose checks fail, or the zero time.
func (t *sources) repairTime() (first time.Time) {
	for _, x := range t.f.failing {
		row, at := t.s.GetServices()[x.service], health.LostAt(t.in.State.Node(x.node), x.service, t.f.policy, t.in.Now)
		if x.failsCheck() && row.GetReady() < row.GetFloorInForce() && at.After(t.in.Now) {
			first = moment.Earlier(cmp.Or(first, at), at)
		}
	}
	return first
}

// repairWait says that a repair waits for other checks, or for the policy.
func (t *sources) repairWait() (all []*problem) {
	held, isDue := t.heldRepair()
	if at := t.repairTime(); t.canAct() && !at.IsZero() {
		p := note(reasons.New(reasons.RepairWaits, t.until(timestamppb.New(at))...))
		freezeOutlastsIt := held != nil && !isDue
		if !freezeOutlastsIt && t.s.GetSafeMode() == nil {
			p.Adds = problems.Addition{Actions: present(p.Cause), Rank: rankWait}
		}
		all = append(all, p.Follows(worstLoss))
	}
	if explain.Is(held, reasons.PolicyNeedsApproval, reasons.PolicyOff) {
		p := note(reasons.With(reasons.New(reasons.RepairHeld), held))
		p.NoSentence, p.NoFinding = true, true // its plan has both
		p.Adds = problems.Addition{Actions: present(p.Cause), Rank: rankRestraint}
		all = append(all, p.Follows(worstLoss, anyFloor))
	}
	return all
}

// plans returns the plans that wait for the operator.
func (t *sources) plans() []*problem {
	held, _ := t.heldRepair()
	// The remedy of uneven sessions names their plan.
	withMoves := slice.Filter(t.s.GetPlans(), func(plan *v1.ProposedPlan) bool { return plan.GetSessions() == nil })
	return some(slice.Filter(withMoves, isUndecided), func(plan *v1.ProposedPlan) *problem {
		code, isOff := reasons.FixDecidePlan, plan.GetState() == v1.PlanState_PLAN_STATE_OFF
		if isOff {
			code = reasons.FixShowPlan
		}
		policy, moves := enum.Word(plan.GetCause()), rollout.PlanMoves(plan.GetPlan())
		r := reasons.New(code, "plan", plan.GetId(), "policy", policy, "moves", reasons.Number(len(moves)))
		p := advice(r).Is(anyPlan)
		p.Adds.Rank = rankRestraint
		switch repairs := held.GetArgs()["policy"] == policy; {
		case repairs && isOff:
			p.Adds.Next = t.ifUsersLackNodes(r)
			p.Follows(worstLoss, anyFloor)
		case repairs:
			p.Adds.Next = t.ifANodeHelps(run("roster plan approve " + plan.GetId()))
			p.Follows(worstLoss, anyFloor)
		case !isOff:
			starts := slice.Filter(moves, func(m *v1.Move) bool { return m.GetAction() == v1.Action_ACTION_START })
			p.Adds.Next = always(r)
			p.Follows(overloadOf(slice.Map(starts, (*v1.Move).GetPool)...)...)
		}
		return p
	})
}

// isUndecided reports whether the operator has not decided on a plan.
func isUndecided(p *v1.ProposedPlan) bool {
	return p.GetState() == v1.PlanState_PLAN_STATE_PENDING || p.GetState() == v1.PlanState_PLAN_STATE_OFF
}

// advice returns a note that has only a next step.
func advice(step *v1.Reason) *problem {
	return &problem{Cause: step, Severity: problems.Note, NoSentence: true, Advice: step}
}
