package rollout

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// build returns the wave of all changes that are safe now. The order sets the priority:
// an earlier change can use up the ready nodes above a floor.
func build(f *facts) *wave {
	b := newBuilder(f)
	b.tryAll(v1.Action_ACTION_CHANGE_POOL)
	b.tryAll(v1.Action_ACTION_UNDRAIN)
	b.tryStarts(v1.Cause_CAUSE_REPAIR)
	b.tryAll(v1.Action_ACTION_STOP)
	b.tryDrainsBeforeStarts()
	b.tryStarts(v1.Cause_CAUSE_REBALANCE)
	b.tryDrains()
	if len(b.moves) == 0 && f.Restraints.AllowBelowFloor {
		b.brokenFloor = b.breakFloor()
	}
	b.summaries = append(b.conditions.summaries(), b.restraints.summaries()...)
	return b.wave
}

// tryAll tries all actions of one kind.
func (b *builder) tryAll(kind v1.Action) {
	for _, t := range b.tasks {
		if t.needs(kind) {
			b.try(change{task: t, action: t.next})
		}
	}
}

// tryStarts tries the starts that have the given cause. It starts all services of one
// daemon together, because that needs only one restart.
func (b *builder) tryStarts(cause v1.Cause) {
	for _, t := range b.tasks {
		if b.mustStart(t, cause) {
			b.try(change{task: t, action: t.next, with: b.siblingsToStart(t, cause)})
		}
	}
}

// tryDrainsBeforeStarts drains a service first if its daemon must also start another
// one. The daemon then restarts only once for both, and its sessions end only
// once. If the drain has to wait, the start waits too, as long as the wave has
// other moves. A start does not wait if its service is below its floor.
func (b *builder) tryDrainsBeforeStarts() {
	for _, t := range b.tasks {
		if t.phase != ready || !t.needs(v1.Action_ACTION_DRAIN) || b.of(t).interrupted {
			continue
		}
		starts := b.siblingsToStart(t, v1.Cause_CAUSE_REBALANCE)
		if len(starts) == 0 || slices.ContainsFunc(starts, func(t *task) bool { return t.belowFloor }) {
			continue
		}
		if b.try(change{task: t, action: t.next}) != waitsForLastWave && b.undecided(t) && len(b.moves) > 0 {
			for sibling := range t.sameDaemon() {
				b.of(sibling).startsLater = true
			}
		}
	}
}

// tryDrains tries the remaining drains. If the wave then has no move at all, one drain
// may use the spare node; see noSpareNode.
func (b *builder) tryDrains() {
	for _, useSpare := range []bool{false, true} {
		for _, t := range b.tasks {
			switch {
			case useSpare && len(b.moves) > 0:
				return
			case !b.undecided(t):
			case t.needs(v1.Action_ACTION_DRAIN):
				b.try(change{task: t, action: t.next, useSpare: useSpare})
			case t.needs(v1.Action_ACTION_STOP) && t.phase == stuck: // its stop has to wait
				b.try(change{task: t, action: drainStuck})
			}
		}
	}
}

// siblingsToStart lists the other services of the daemon that must start for a cause.
func (w *wave) siblingsToStart(t *task, cause v1.Cause) (siblings []*task) {
	for sibling := range t.sameDaemon() {
		if w.mustStart(sibling, cause) {
			siblings = append(siblings, sibling)
		}
	}
	return siblings
}

// mustStart reports whether the service must still be started, for the given cause.
func (w *wave) mustStart(t *task, cause v1.Cause) bool {
	return t.needs(v1.Action_ACTION_START) && w.undecided(t) && !w.of(t).startsLater && w.cause(t, v1.Action_ACTION_START) == cause
}
