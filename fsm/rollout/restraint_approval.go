package rollout

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// otherCause leaves out moves with another cause while Propose plans for one cause. It
// never leaves out the moves for an operator's drain of a node.
func otherCause(w *wave, m move) *refusal {
	if w.only == v1.Cause_CAUSE_UNSPECIFIED || m.GetCause() == w.only || m.forDrain {
		return nil
	}
	return waits
}

// notApproved holds back moves that need the operator's approval by policy. Moves that
// the operator ordered or already approved pass. Repairs need their own approval, even
// during an ordered rollout.
func notApproved(w *wave) rule[move] {
	approved := approvedMoves(w.Restraints.Approvals...)
	return rule[move]{check: func(m move) *refusal {
		policy, automation := automationOf(w.policy, m.GetCause())
		off := automation == v1.Automation_AUTOMATION_OFF
		switch {
		case !off && automation != v1.Automation_AUTOMATION_APPROVE,
			w.only != v1.Cause_CAUSE_UNSPECIFIED, // the plan that the operator is asked to approve
			w.Restraints.approvesAll() && m.GetCause() != v1.Cause_CAUSE_REPAIR,
			approved[keyOf(m.Move)], m.forDrain:
			return nil
		case off:
			return &refusal{why: reasons.New(reasons.PolicyOff, "policy", policy)}
		}
		return &refusal{why: reasons.New(reasons.PolicyNeedsApproval, "policy", policy)}
	}}
}

// approvesAll reports whether the operator's order is for all nodes.
func (r Restraints) approvesAll() bool { return r.Open && len(r.Ordered) == 0 }

// orderedPools returns the pools in which the nodes of the order have a service, or should have one.
func (f *facts) orderedPools() map[string]bool {
	pools := map[string]bool{}
	for _, t := range f.tasks {
		if t.host.ordered {
			pools[t.pool], pools[t.assignment.GetPool()] = true, true
		}
	}
	delete(pools, "")
	return pools
}

// forOrderedNode reports whether the drain or undrain of a node causes an action. It changes that
// node, starts its replacement, or ends a replacement that its pool no longer needs.
func (f *facts) forOrderedNode(t *task, kind v1.Action) bool {
	return t.host.ordered || t.host.operatorDrains || f.lost[poolService{t.pool, t.service}].drained ||
		kind != v1.Action_ACTION_START && f.ordered[t.assignment.GetPool()]
}

// automationOf returns the key and the value of the policy for moves with a cause.
func automationOf(policy *v1.Policy, cause v1.Cause) (string, v1.Automation) {
	if cause == v1.Cause_CAUSE_REPAIR {
		return "repair", policy.GetRepair()
	}
	return "rebalance", policy.GetRebalance()
}

// moveKey identifies a move in the id of a plan and in an approval.
type moveKey struct {
	node, service, pool string
	action              v1.Action
	standIn             bool
}

func keyOf(m *v1.Move) moveKey {
	return moveKey{m.GetNode(), m.GetService(), m.GetPool(), m.GetAction(), m.GetStandIn()}
}

// approvedMoves returns the moves that the operator approved.
func approvedMoves(approvals ...*v1.Approval) map[moveKey]bool {
	approved := map[moveKey]bool{}
	for _, a := range approvals {
		for _, m := range a.GetMoves() {
			if !a.GetRejected() {
				approved[keyOf(m)] = true
			}
		}
	}
	return approved
}
