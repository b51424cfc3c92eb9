package rebalance

import (
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	v1 "roster/proto/roster/v1"
)

// quiet and patience bound how long the first placement waits for nodes. It waits until
// no node has registered for quiet, but at most until patience after the first
// registration.
const (
	quiet    = 5 * time.Second
	patience = 30 * time.Second
)

// tooEarly reports whether the first placement must wait, because nodes still register.
// It need not wait if every pool is full and further nodes would not change its size.
// Services that are placed too early must be moved later, a few nodes at a time.
func tooEarly(state *fsm.State, target *placement.Target, quiet time.Duration, now time.Time) bool {
	if filled(target) {
		return false
	}
	var first, last time.Time
	for _, n := range state.Nodes() {
		if len(n.GetAssignments()) > 0 {
			return false
		}
		at := n.GetRegisterTime().AsTime()
		if first.IsZero() || at.Before(first) {
			first = at
		}
		if at.After(last) {
			last = at
		}
	}
	return now.Sub(last) < quiet && now.Sub(first) < patience
}

// filled reports whether every pool has all the nodes that it wants, and new nodes
// would not change that.
func filled(target *placement.Target) bool {
	for _, size := range target.Sizes {
		if size.Open {
			return false
		}
	}
	return len(target.Shortages) == 0
}

// mostWindows bounds how long the loop waits in total for nodes that come back. If many
// nodes are unstable, some of them are always coming back.
const mostWindows = 3

func returnWindow(policy *v1.Policy) time.Duration {
	if window := policy.GetDownAfter().AsDuration(); window > 0 {
		return window
	}
	return defaultDown
}

// waitsForReturning reports whether the next wave must wait for nodes that come back.
func (l *Loop) waitsForReturning(state *fsm.State, policy *v1.Policy, now time.Time) bool {
	if !returning(state, policy, now) {
		l.returns = time.Time{}
		return false
	}
	// If no pass has looked for a while, other nodes are coming back now.
	if l.returns.IsZero() || now.Sub(l.returnsSeen) > returnWindow(policy) {
		l.returns = now
	}
	l.returnsSeen = now
	return now.Sub(l.returns) < mostWindows*returnWindow(policy)
}

// minReturning is how many nodes must come back at once before the loop assumes a common
// cause.
const minReturning = 3

// returning reports whether several nodes have just come back, or one of them in safe
// mode. Probably a network fault has ended, and the leader will soon hear the other
// nodes, too. If Roster started replacements now, they would be surplus a moment later.
func returning(state *fsm.State, policy *v1.Policy, now time.Time) bool {
	window, back, away := returnWindow(policy), 0, 0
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
