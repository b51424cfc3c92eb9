package leader

import (
	"time"

	"roster/fsm"
	v1 "roster/proto/roster/v1"
)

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
