package leader

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/rollout"
	v1 "roster/proto/roster/v1"
)

// longestUnheard limits the wait for nodes that the leader does not hear, both for each wave
// and for each node.
const longestUnheard = 2 * DefaultHeartbeat

// heardNodes returns a function for rollout.View.Heard. Its answers do not change during a
// pass, so that all decisions of the pass agree. It also updates l.unheardSince.
func (l *Loop) heardNodes(state *fsm.State, liveness *Liveness, clock time.Time) func(node string) bool {
	since := map[string]time.Time{}
	for _, n := range l.doubtful(state, liveness, clock) {
		if !liveness.HeardRecently(n.GetId(), n.GetInstance(), clock) {
			since[n.GetId()] = cmp.Or(l.unheardSince[n.GetId()], clock)
		}
	}
	l.unheardSince = since
	return func(node string) bool { return since[node].IsZero() }
}

// waitsForUnheard reports whether a wave must wait for nodes that are up but were not
// heard recently. The wave waits only if hearing them would change its moves, so that
// the waves match the plan. The wait is usually short: an agent has just reported, and
// its member has not told the leader yet. Repairs never wait.
func (l *Loop) waitsForUnheard(state *fsm.State, view rollout.View, step rollout.Step, clock time.Time) bool {
	heard := view.Heard
	late := func(n *v1.Node) bool {
		return n.GetState() == v1.NodeState_NODE_STATE_UP && !heard(n.GetId()) && clock.Sub(l.unheardSince[n.GetId()]) < longestUnheard
	}
	view.Heard = func(node string) bool { return heard(node) || late(state.Node(node)) }
	repairs := slices.ContainsFunc(step.Moves, func(m *v1.Move) bool { return m.GetCause() == v1.Cause_CAUSE_REPAIR })
	if repairs || len(step.Moves) == 0 || !slices.ContainsFunc(view.Nodes, late) ||
		slices.EqualFunc(step.Moves, rollout.Next(view).Moves, equal) {
		l.unheard = time.Time{}
		return false
	}
	l.unheard = cmp.Or(l.unheard, clock)
	return clock.Sub(l.unheard) < longestUnheard
}
