package load

import (
	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Plans returns the plans to end sessions that the leader proposes, or carries out after an approval.
func Plans(state *fsm.State, uneven []*v1.UnevenSessions) (all []*v1.ProposedPlan) {
	for _, u := range uneven {
		if u.GetPlan() == "" {
			continue
		}
		p := DecisionOn(state, u.GetPlan())
		switch state.Effective().GetPolicy().GetRebalance() {
		case v1.Automation_AUTOMATION_APPROVE:
		case v1.Automation_AUTOMATION_OFF:
			p = &v1.ProposedPlan{State: v1.PlanState_PLAN_STATE_OFF}
		default:
			continue // the topology has changed since
		}
		ends := reasons.New(reasons.SessionsPlan, "service", u.GetService(), "surplus", reasons.Number(u.GetSurplus()))
		p.Id, p.Cause, p.Sessions = u.GetPlan(), v1.Cause_CAUSE_REBALANCE, u
		p.Plan = &v1.Plan{Revision: state.Topology().GetRevision(), Summary: &v1.PlanSummary{}, KeepsFloors: true, Notices: []*v1.Reason{u.GetCause(), ends}}
		all = append(all, p)
	}
	return all
}

// DecisionOn returns a plan that has only the operator's last decision on a plan to end sessions. Such a plan
// lasts only for one leader's term, so its event is the only record.
func DecisionOn(state *fsm.State, plan string) *v1.ProposedPlan {
	e := lastEvent(state, func(e *v1.Event) bool {
		isDecision := e.GetKind() == fsm.EventPlanApproved || e.GetKind() == fsm.EventPlanRejected
		return isDecision && e.GetMessage().GetArgs()["plan"] == plan
	})
	p := &v1.ProposedPlan{State: v1.PlanState_PLAN_STATE_PENDING, Actor: e.GetActor(), DecideTime: e.GetTime(), Reason: e.GetReason()}
	switch e.GetKind() {
	case fsm.EventPlanApproved:
		p.State = v1.PlanState_PLAN_STATE_APPROVED
	case fsm.EventPlanRejected:
		p.State = v1.PlanState_PLAN_STATE_REJECTED
	}
	return p
}

// lastEvent returns the newest event that matches, or nil.
func lastEvent(state *fsm.State, matches func(*v1.Event) bool) *v1.Event {
	events, _, _ := state.LastEvents(0, 1, matches) // only another index can fail
	if len(events) == 0 {
		return nil
	}
	return events[0]
}
