package rollout

import (
	"slices"

	"roster/fsm/effect"
	"roster/fsm/eligible"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// action is what brings a task closer to the target, with its effect on the node.
type action struct {
	kind v1.Action
	// The action replaces a daemon's process, which ends the sessions of other services.
	endsSessions bool
	// Tasks that are ready and will not be after the action.
	losses []*task
	// holdsDrain is the reason of an undrain that holdUnsafeDrains asks for, and nil for other actions.
	holdsDrain *v1.Reason
}

// nextAction returns the action that a task needs next, or nil. The action need not be
// safe now.
func (f *facts) nextAction(t *task) *action {
	kind := f.neededKind(t)
	if kind == v1.Action_ACTION_UNSPECIFIED {
		return nil
	}
	lost := effect.Losses(t.host.Node, t.service, kind)
	if kind == v1.Action_ACTION_STOP && t.phase == stuck && len(lost) > 0 {
		// This stop would restart ready services. Drain first, so that max_moving applies.
		return drainStuck
	}
	a := &action{kind: kind, endsSessions: t.daemon != "" && len(effect.SessionsEndedBy(t.host.Node, t.service, kind)) > 0}
	for _, service := range lost {
		a.losses = append(a.losses, t.host.tasks[slices.IndexFunc(t.host.tasks, func(t *task) bool { return t.service == service })])
	}
	return a
}

// drainStuck is the drain of a service that is not ready. It affects no other service.
var drainStuck = &action{kind: v1.Action_ACTION_DRAIN}

// neededKind returns the kind of action that brings a task closer to the target.
func (f *facts) neededKind(t *task) v1.Action {
	switch wanted := t.wantedHere(); {
	case t.phase == absent:
		if wanted && t.host.startsBlocked == eligible.Yes {
			return v1.Action_ACTION_START
		}
	case t.phase == nodeDown:
		if !wanted && t.serves() && f.slotTaken(t) {
			return v1.Action_ACTION_CHANGE_POOL
		}
	case wanted && !t.serves():
		return v1.Action_ACTION_UNDRAIN
	case wanted && !t.matchesTarget():
		return v1.Action_ACTION_CHANGE_POOL
	case wanted:
	case t.phase == drained, t.phase == stuck && t.nothingToDrain():
		return v1.Action_ACTION_STOP
	case t.serves():
		return v1.Action_ACTION_DRAIN
	}
	return v1.Action_ACTION_UNSPECIFIED
}

// nothingToDrain reports whether a service that is not ready has neither mail nor clients. One
// whose check fails still answers, and may have clients: the check may be wrong.
func (t *task) nothingToDrain() bool {
	return t.report.GetQueuedMessages() == 0 && !health.Runs(t.report)
}

// slotTaken reports whether other nodes now hold the slot of a node that is down. The
// record of that node must then give up the slot before the node comes back. The slot
// counts as lost until its new holder has started.
func (f *facts) slotTaken(t *task) bool {
	pool := t.assignment.GetPool()
	if pool == "" || t.assignment.GetStandIn() {
		return false
	}
	holders := 0
	for _, other := range f.wanted[t.service] {
		if !other.hasSlotIn(pool) {
			continue
		}
		if other.assignment == nil || !other.matchesTarget() || other.phase == starting {
			return false
		}
		holders++
	}
	for _, size := range f.Target.Sizes {
		if size.Pool == pool {
			return holders > 0 && holders >= int(size.Wanted)
		}
	}
	return false
}
