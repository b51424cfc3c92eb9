package rollout

import (
	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// noReplacement refuses to drain a ready service until its replacement is ready. After
// the drain, at least min(countExpected, ready before the wave) nodes must be ready.
func noReplacement(w *wave) rule[change] {
	expected := once(w.countExpected)
	return rule[change]{check: func(c change) *refusal {
		service := c.task.service
		if c.kind != v1.Action_ACTION_DRAIN || len(c.lost) == 0 || w.ledger.Left[service] > min(expected(service), w.ready[service]) {
			return nil
		}
		return waits
	}}
}

// countExpected returns the number of nodes that should have a service and that are ready,
// or can be expected to become ready. Nodes that are down and starts that timed out do
// not count. Then only the floors limit the drains.
func (f *facts) countExpected(service string) uint32 {
	n := uint32(0)
	for _, t := range f.wanted[service] {
		switch t.phase {
		case ready, starting, draining, queued, drained:
			n++
		case stuck:
			if f.awaitsStandIn(t) {
				n++
			}
		case absent:
			if eligible.OnNode(t.host.Node) == eligible.Yes {
				n++
			}
		}
	}
	return n
}

// awaitsStandIn reports whether a start has failed, and does not count as lost yet. Only after that does
// the target show whether a spare can stand in. No time passes in a plan, so a plan does not wait.
func (f *facts) awaitsStandIn(t *task) bool {
	n, isPlan := t.host.Node, f.Heard == nil
	return !isPlan && !node.WasReady(n, t.service) && !health.Lost(n, t.service, f.policy, f.Now)
}
