package rollout

import v1 "roster/proto/roster/v1"

// cause returns whether a move is a repair or rebalancing.
func (w *wave) cause(t *task, action v1.Action) v1.Cause {
	repair, l := false, w.lost[poolService{t.pool, t.service}]
	switch action {
	case v1.Action_ACTION_START, v1.Action_ACTION_UNDRAIN:
		repair = w.startRepairs(t, l)
	case v1.Action_ACTION_CHANGE_POOL:
		repair = t.wantedHere() && !t.standIn && l.vacant || !t.wantedHere() && !t.host.operatorDrains
	}
	if repair {
		return v1.Cause_CAUSE_REPAIR
	}
	return v1.Cause_CAUSE_REBALANCE
}

// startRepairs reports whether the start or undrain of a task is a repair. l is the loss of its pool.
func (w *wave) startRepairs(t *task, l loss) bool {
	failedAgain, onTrial := w.onTrial[t.service]
	switch {
	case onTrial:
		return !failedAgain && w.floorNeeds(t)
	case t.standIn:
		// If the pool lost nodes only to an operator's drain, the stand-in is not a
		// repair.
		return l.failed || !l.drained
	case w.Restraints.HoldsOrder():
		// A start is then a repair only if it takes over a lost slot or its floor lacks nodes.
		return l.vacant || w.floorNeeds(t)
	case w.Restraints.approvesAll(), w.Restraints.Open && w.forOrderedNode(t, v1.Action_ACTION_START):
		return l.vacant
	}
	return l.vacant || t.belowFloor
}

// ordered reports whether a rollout that the operator ordered is changing all nodes.
// Services are then missing because of the rollout, not because of a failure. The result
// is false during a pause and during the canary phase.
func (r Restraints) ordered() bool { return r.Open && r.Pause == nil && r.Canary == nil }

// HoldsOrder reports whether a rollout is paused or in its canary phase. Only repairs may
// then change all nodes.
func (r Restraints) HoldsOrder() bool { return r.Open && !r.ordered() }
