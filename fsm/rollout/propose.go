package rollout

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Propose returns the plan that Roster would carry out for one cause if the policy
// allowed it. The plan leaves out moves that another restraint holds back. Its state is
// the operator's decision on exactly these moves.
//
// Propose returns nil if nothing is to be done, or if the policy needs no
// approval.
func Propose(v View, cause v1.Cause) *v1.ProposedPlan {
	_, automation := automationOf(v.Topology.GetPolicy(), cause)
	proposed := &v1.ProposedPlan{Cause: cause, State: v1.PlanState_PLAN_STATE_PENDING}
	switch {
	case automation == v1.Automation_AUTOMATION_OFF:
		proposed.State = v1.PlanState_PLAN_STATE_OFF
	case automation != v1.Automation_AUTOMATION_APPROVE:
		return nil
	}
	if cause != v1.Cause_CAUSE_REPAIR && v.Restraints.approvesAll() {
		return nil // the rollout that the operator ordered already makes these moves
	}
	v.only = cause
	// An approval never allows breaking a floor. Only an operator's order can.
	v.Restraints.AllowBelowFloor = false
	proposed.Plan, _ = Forward(v)
	if len(proposed.Plan.GetWaves()) == 0 {
		return nil
	}
	moves := PlanMoves(proposed.Plan)
	proposed.Id = planID(moves)
	v.Restraints.addDecision(proposed, moves)
	return proposed
}

// addDecision adds the operator's decision to a proposal. An approved plan is
// recognized by its moves, because completed moves disappear from it. A rejected
// plan is recognized by its id.
func (r Restraints) addDecision(p *v1.ProposedPlan, moves []*v1.Move) {
	for _, a := range r.Approvals {
		if a.GetCause() != p.GetCause() {
			continue
		}
		switch {
		case a.GetRejected() && a.GetId() == p.GetId():
			p.State = v1.PlanState_PLAN_STATE_REJECTED
		case !a.GetRejected() && coversAll(a, moves):
			p.State = v1.PlanState_PLAN_STATE_APPROVED
		default:
			continue
		}
		p.Actor, p.DecideTime, p.Reason = a.GetActor(), a.GetDecideTime(), a.GetReason()
	}
}

func coversAll(a *v1.Approval, moves []*v1.Move) bool {
	approved := approvedMoves(a)
	return !slices.ContainsFunc(moves, func(m *v1.Move) bool { return !approved[keyOf(m)] })
}

// planID returns an id for these moves, independent of their order.
func planID(moves []*v1.Move) string {
	lines := slice.Map(moves, func(m *v1.Move) string {
		return fmt.Sprintf("%q %q %d %q %t\n", m.GetNode(), m.GetService(), m.GetAction(), m.GetPool(), m.GetStandIn())
	})
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "")))
	return hex.EncodeToString(sum[:8])
}
