package rollout

import (
	"slices"

	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
)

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
			l.failed = true
		}
		lost[poolService{pool, t.service}] = l
		if !drained && !t.hasSlotIn(pool) {
			f.vacate(lost, t)
		}
	}
	return lost
}

// vacate marks the slot of a failed service as vacant. Unless a rollout is held, it does so for the
// services of that slot that work too.
func (f *facts) vacate(lost map[poolService]loss, failed *task) {
	// A repair of a start that failed would carry a held rollout to one more node.
	if f.Restraints.HoldsOrder() && !node.WasReady(failed.host.Node, failed.service) {
		return
	}
	pool := failed.assignment.GetPool()
	for _, t := range failed.host.tasks {
		if t == failed || !f.Restraints.HoldsOrder() && t.standIn && t.assignment.GetPool() == pool && t.phase == ready {
			l := lost[poolService{pool, t.service}]
			l.vacant = true
			lost[poolService{pool, t.service}] = l
		}
	}
}

// servicesOnTrial returns the services that are new in a topology whose canary has not passed.
// Such a service is repaired only to restore its floor. The value is true if the service
// fails on a node outside the canary. Then one repair has failed already, and the next would
// spread the fault.
func (f *facts) servicesOnTrial() map[string]bool {
	canary := f.Restraints.Canary
	if canary == nil || f.Kept == nil || f.Restraints.From == 0 {
		return nil
	}
	before := f.Kept(f.Restraints.From)
	if before == nil {
		return nil
	}
	old, onTrial := topology.Placed(before), map[string]bool{}
	for _, t := range f.tasks {
		if !slices.Contains(old, t.service) {
			onTrial[t.service] = onTrial[t.service] || f.failsOutside(canary.GetNodes(), t)
		}
	}
	return onTrial
}

// failsOutside reports whether a service or its start fails on a live node that is not one of the canary's.
func (f *facts) failsOutside(canary []string, t *task) bool {
	if !t.host.live || slices.Contains(canary, t.host.GetId()) {
		return false
	}
	return f.fails(t) || health.StartIsInDoubt(t.host.Node, t.service, f.Now)
}

// fails reports whether a service that should serve has failed for too long to rely
// on it, or its node is down.
func (f *facts) fails(t *task) bool {
	return t.serves() && (t.phase == nodeDown || t.phase == stuck ||
		t.phase == starting && health.Lost(t.host.Node, t.service, f.policy, f.Now))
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
