package rollout

import (
	"iter"

	v1 "roster/proto/roster/v1"
)

// task is a service on a node. It is assigned there now, or the target wants it
// there, or both.
type task struct {
	host       *host
	service    string
	assignment *v1.Assignment    // nil if the service is not assigned
	report     *v1.ServiceReport // nil if the agent has not reported the service
	pool       string            // pool that wants the service here; empty if none does
	reason     *v1.Reason        // why the target wants it here
	daemon     string            // daemon that restarts when the service starts or stops; empty if none
	floors     []string          // keys of the floors for which it counts when it is ready
	next       *action           // nil if it needs no action now
	index      int32             // in facts.tasks
	phase      phase
	standIn    bool // it is wanted as a stand-in, without a slot
	overlaps   bool // the daemon's other services stay ready during the restart
	belowFloor bool // its store or one of its floors has too few ready nodes
}

// needs reports whether the next action of the task is of this kind.
func (t *task) needs(kind v1.Action) bool { return t.next != nil && t.next.kind == kind }

// wantedHere reports whether the target wants the service on this node.
func (t *task) wantedHere() bool { return t.pool != "" }

// serves reports whether the service should serve now, even if it is not ready.
func (t *task) serves() bool { return t.assignment.GetWanted() == v1.Wanted_WANTED_SERVING }

// hasSlotIn reports whether the target gives this node a slot of the pool.
func (t *task) hasSlotIn(pool string) bool { return t.pool == pool && !t.standIn }

// matchesTarget reports whether the record agrees with the target: it names the same
// pool, and it is a stand-in only if the target says so.
func (t *task) matchesTarget() bool {
	return t.assignment.GetPool() == t.pool && t.assignment.GetStandIn() == t.standIn
}

// sameDaemon returns the other services whose sessions end when this one starts or
// stops, because they share its daemon.
func (t *task) sameDaemon() iter.Seq[*task] {
	return func(yield func(*task) bool) {
		for _, other := range t.host.tasks {
			if t.daemon != "" && other != t && other.daemon == t.daemon && !yield(other) {
				return
			}
		}
	}
}

// restarts returns the other services that are not ready while this one starts or
// stops, because they share its daemon.
func (t *task) restarts() iter.Seq[*task] {
	return func(yield func(*task) bool) {
		if !t.overlaps {
			t.sameDaemon()(yield)
		}
	}
}
