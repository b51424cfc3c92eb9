package rollout

import (
	"cmp"

	v1 "roster/proto/roster/v1"
)

// move is a v1.Move with the action and the task from which it was made.
type move struct {
	*v1.Move
	*action
	task *task
	// An operator's drain or undrain of a node causes the move, or it holds a drain. It needs no further approval.
	forDrain bool
}

// newMove returns the move that a change makes for one of its tasks. It names the pool
// that wants the service, or else the pool in its record.
func (f *facts) newMove(t *task, c change) move {
	m := &v1.Move{
		Service: t.service, Pool: cmp.Or(t.pool, t.assignment.GetPool()), Node: t.host.GetId(),
		Action: c.kind, Reason: f.moveReason(t, c.kind), Cause: c.cause,
	}
	switch c.kind {
	case v1.Action_ACTION_START:
		m.StandIn = t.standIn
	case v1.Action_ACTION_CHANGE_POOL:
		m.StandIn = t.standIn || !t.wantedHere()
	}
	if c.holdsDrain != nil {
		m.Reason, m.Cause = c.holdsDrain, v1.Cause_CAUSE_REPAIR
		return move{Move: m, action: c.action, task: t, forDrain: true}
	}
	// An undrained node gets its slot even if that also repairs another loss.
	returns := t.host.ordered && t.hasSlotIn(m.GetPool())
	forDrain := returns || c.cause == v1.Cause_CAUSE_REBALANCE && f.forOrderedNode(t, c.kind)
	return move{Move: m, action: c.action, task: t, forDrain: forDrain}
}
