package rollout

import "roster/fsm/record"

// poolService identifies a service of a pool.
type poolService struct{ pool, service string }

// loss says how a pool lost nodes for one service, according to the node records. A move
// that replaces a failed node is a repair. All other moves are rebalancing.
type loss struct {
	// A node of the pool is down, or the service fails there.
	failed bool
	// The operator drains a node of the pool.
	drained bool
	// The record of a failed node still has a slot of the pool, but the target gives
	// that slot to another node.
	vacant bool
}

// losses finds the losses of every pool from the slots in the node records.
func (f *facts) losses() map[poolService]loss {
	lost := map[poolService]loss{}
	for _, t := range f.tasks {
		pool := t.assignment.GetPool()
		drained := t.host.operatorDrains
		if pool == "" || t.assignment.GetStandIn() || !drained && !f.fails(t) {
			continue
		}
		l := lost[poolService{pool, t.service}]
		if drained {
			l.drained = true
		} else {
			l.failed, l.vacant = true, l.vacant || !t.hasSlotIn(pool)
		}
		lost[poolService{pool, t.service}] = l
	}
	return lost
}

// fails reports whether a service that should serve has failed for too long to rely
// on it, or its node is down.
func (f *facts) fails(t *task) bool {
	return t.serves() && (t.phase == nodeDown || t.phase == stuck ||
		t.phase == starting && record.Lost(t.host.Node, t.service, f.policy, f.Now))
}

// repairs reports whether the service is starting as a repair. Such a start does not
// count for max_moving.
func (f *facts) repairs(t *task) bool {
	if t.phase != starting || !t.serves() {
		return false
	}
	l := f.lost[poolService{t.assignment.GetPool(), t.service}]
	if t.assignment.GetStandIn() {
		return l.failed || !l.drained
	}
	return l.vacant && t.hasSlotIn(t.assignment.GetPool())
}
