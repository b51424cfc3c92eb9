package rollout

import (
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// breakFloor makes the least harmful change that only a floor prevents, and returns a
// reason that names the floor. The change affects one node, is never a repair, and never
// affects a floor that is already broken. It is always a restart, because a drain always
// waits until enough other nodes are ready.
//
// breakFloor returns nil if no such change exists. It also returns nil while other
// moves are in progress or will soon be possible, because a better change may follow.
func (b *builder) breakFloor() *v1.Reason {
	if b.temporary || !b.quiet() {
		return nil
	}
	slices.SortStableFunc(b.blocked, func(x, y change) int { return slices.Compare(b.harm(x), b.harm(y)) })
	for _, c := range b.blocked {
		broken := b.onlyFloorBlocks(c)
		if broken != nil {
			b.addBelowFloor(c, broken)
		}
		if len(b.moves) == 0 {
			continue
		}
		// Other services can start or stop in the same restart without further harm.
		for _, other := range b.blocked {
			if other.task.host == c.task.host && other.task.daemon == c.task.daemon && len(b.stillReady(other.losses)) == 0 {
				b.addBelowFloor(other, broken)
			}
		}
		return broken
	}
	return nil
}

// quiet reports whether every live node was heard, and no start or drain is in
// progress.
func (w *wave) quiet() bool {
	for _, h := range w.hosts {
		if h.live && !h.heard || slices.ContainsFunc(h.tasks, func(t *task) bool { return t.phase == starting || t.phase == draining }) {
			return false
		}
	}
	return true
}

// harm returns the cost of a change, most important first: services that have no ready
// node left, floors that are broken, ready nodes that these floors lack, and services
// that stop being ready on the node.
func (w *wave) harm(c change) []int {
	gone, broken, missing := 0, 0, 0
	for _, t := range c.lost {
		for _, key := range t.floors {
			left := w.ledger.Left[key] - min(1, w.ledger.Left[key])
			if key == t.service && left == 0 {
				gone++
			}
			if floor := w.ledger.Floor(key); left < floor {
				broken++
				missing += int(floor - left)
			}
		}
	}
	return []int{gone, broken, missing, len(c.lost)}
}

// onlyFloorBlocks returns a reason that names the floor that a change would break. It returns
// nil if another condition refuses the change too, or if a floor is already broken.
func (b *builder) onlyFloorBlocks(c change) (broken *v1.Reason) {
	if slices.ContainsFunc(c.lost, func(t *task) bool { return t.belowFloor }) {
		return nil
	}
	for _, condition := range b.conditions {
		if r := condition.check(c); r != nil {
			if r.why.GetCode() != reasons.FloorBlocksMove {
				return nil
			}
			broken = r.why
		}
	}
	return broken
}

// addBelowFloor adds the moves of a change that breaks a floor, unless it is a repair.
func (b *builder) addBelowFloor(c change, broken *v1.Reason) {
	for _, t := range append([]*task{c.task}, c.with...) {
		if b.undecided(t) && c.cause != v1.Cause_CAUSE_REPAIR {
			m := b.newMove(t, c)
			m.Reason = reasons.With(reasons.New(reasons.MoveBreaksFloor), m.GetReason(), broken)
			b.addUnlessHeld(m)
		}
	}
}
