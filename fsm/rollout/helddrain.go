package rollout

import (
	"roster/fsm/effect"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// holdUnsafeDrains asks again whether each draining service may leave, until its port closes. A peer may
// have failed since the drain began. Then the next action of that service is an undrain, which needs no
// approval: it only takes back Roster's own move.
func (f *facts) holdUnsafeDrains() {
	departure := once(f.healthCluster().Departure)
	for _, t := range f.tasks {
		if !f.stillOpen(t) {
			continue
		}
		for _, hold := range departure(t.service).HoldsDraining(t.host.Node) {
			if f.refusalFor(hold, t) != nil {
				t.next = &action{kind: v1.Action_ACTION_UNDRAIN, holdsDrain: reasons.With(t.is(reasons.DrainHeld), hold.Why)}
				break
			}
		}
	}
}

// stillOpen reports whether a service drains, still accepts clients, and has not failed.
func (f *facts) stillOpen(t *task) bool {
	n := t.host.Node
	if t.phase != draining || !f.Now.Before(effect.DrainCloses(n, t.assignment)) {
		return false
	}
	_, failedBefore := health.BackoffUntil(n, t.service, f.Now)
	return node.StillRuns(n, t.service) && !failedBefore && !health.Of(n, t.service).Sick
}
