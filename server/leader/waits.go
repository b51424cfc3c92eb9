package leader

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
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

// The first placement waits until no new node has registered for Config.Quiet. The wait
// ends no later than maxFirstWait after the first registration.
const (
	defaultQuiet = 5 * time.Second
	maxFirstWait = 30 * time.Second
)

// tooEarly reports whether the first placement must wait, because nodes still register.
// It need not wait if every pool is full and further nodes would not change its size.
// Services that are placed too early must be moved later, a few nodes at a time.
func tooEarly(state *fsm.State, target *placement.Target, quiet time.Duration, now time.Time) bool {
	if filled(target) || state.BrokenFloor() != nil { // a floor is in force only after a service has had users
		return false
	}
	var first, last time.Time
	for _, n := range state.Nodes() {
		if len(n.GetAssignments()) > 0 {
			return false
		}
		at := n.GetRegisterTime().AsTime()
		first = moment.Earlier(cmp.Or(first, at), at)
		last = moment.Later(last, at)
	}
	return now.Sub(last) < quiet && now.Sub(first) < maxFirstWait
}

// filled reports whether every pool has all the nodes that it wants, and new nodes
// would not change that.
func filled(target *placement.Target) bool {
	return len(target.Shortages) == 0 && !slices.ContainsFunc(target.Sizes, func(size placement.PoolSize) bool { return size.Open })
}

// maxWindows limits the total wait for returning nodes, in multiples of down_after. If
// many nodes are unstable, some are always returning, and the wait would never end.
const maxWindows = 3

// waitsForReturning reports whether the next wave must wait for nodes that come back.
func (l *Loop) waitsForReturning(state *fsm.State, now time.Time) bool {
	window := l.downAfter(state)
	if !returning(state, window, now) {
		l.returns = time.Time{}
		return false
	}
	// Begin a new wait if the last check is old: it saw different returning nodes.
	if l.returns.IsZero() || now.Sub(l.returnsSeen) > window {
		l.returns = now
	}
	l.returnsSeen = now
	return now.Sub(l.returns) < maxWindows*window
}

// minReturning is how many nodes must come back at once before the loop assumes a common
// cause.
const minReturning = 3

// returning reports whether at least minReturning nodes came back within window. In safe
// mode, one node is enough while others are still down. A network fault has then probably
// ended, and the other nodes will return soon. Replacing them would be needless.
func returning(state *fsm.State, window time.Duration, now time.Time) bool {
	back, away := 0, 0
	for _, n := range state.Nodes() {
		switch {
		case n.GetState() == v1.NodeState_NODE_STATE_DOWN:
			away++
		case n.GetReturnTime() != nil && now.Before(n.GetReturnTime().AsTime().Add(window)):
			back++
		}
	}
	return back >= minReturning || back > 0 && away > 0 && state.SafeMode() != nil
}
