package rollout

import v1 "roster/proto/roster/v1"

// cause returns whether a move is a repair or rebalancing.
func (w *wave) cause(t *task, action v1.Action) v1.Cause {
	repair, l := false, w.lost[poolService{t.pool, t.service}]
	switch action {
	case v1.Action_ACTION_START, v1.Action_ACTION_UNDRAIN:
		failedAgain, onTrial := w.onTrial[t.service]
		switch {
		case onTrial:
			repair = !failedAgain && w.floorNeeds(t)
		case t.standIn:
			// If the pool lost nodes only to an operator's drain, the stand-in is not a
			// repair.
			repair = l.failed || !l.drained
		case w.Restraints.ordered():
			repair = l.vacant || t.belowFloor && !w.Restraints.approvesAll() && !w.forOrderedNode(t, action)
		case w.Restraints.Open:
			// The rollout is paused or in its canary phase. A start is a repair only if it
			// takes over a lost slot or its floor lacks nodes.
			repair = l.vacant || w.floorNeeds(t)
		default:
			repair = l.vacant || t.belowFloor
		}
	case v1.Action_ACTION_CHANGE_POOL:
		repair = t.wantedHere() && !t.standIn && l.vacant || !t.wantedHere() && !t.host.operatorDrains
	}
	if repair {
		return v1.Cause_CAUSE_REPAIR
	}
	return v1.Cause_CAUSE_REBALANCE
}

// ordered reports whether a rollout that the operator ordered is changing all nodes.
// Services are then missing because of the rollout, not because of a failure. The result
// is false during a pause and during the canary phase.
func (r Restraints) ordered() bool { return r.Open && r.Pause == nil && r.Canary == nil }

// HoldsOrder reports whether a rollout is paused or in its canary phase. Only repairs may
// then change all nodes.
func (r Restraints) HoldsOrder() bool { return r.Open && !r.ordered() }
