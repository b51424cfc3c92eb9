package rebalance

import (
	"time"

	"roster/fsm"
	v1 "roster/proto/roster/v1"
)

// maxWindows bounds how long the loop waits in total for nodes that come back. If many
// nodes are unstable, some of them are always coming back.
const maxWindows = 3

// waitsForReturning reports whether the next wave must wait for nodes that come back.
func (l *Loop) waitsForReturning(state *fsm.State, now time.Time) bool {
	window := l.downAfter(state)
	if !returning(state, window, now) {
		l.returns = time.Time{}
		return false
	}
	// If no pass has looked for a while, other nodes are coming back now.
	if l.returns.IsZero() || now.Sub(l.returnsSeen) > window {
		l.returns = now
	}
	l.returnsSeen = now
	return now.Sub(l.returns) < maxWindows*window
}

// minReturning is how many nodes must come back at once before the loop assumes a common
// cause.
const minReturning = 3

// returning reports whether several nodes have just come back, or one of them in safe
// mode. Probably a network fault has ended, and the leader will soon hear the other
// nodes, too. If Roster started replacements now, they would be surplus a moment later.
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
