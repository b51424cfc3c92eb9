package effect

import (
	"math"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// forgetFlapsAfter is how long a node must stay up until its earlier returns no longer count.
const forgetFlapsAfter = time.Hour

// Down marks a node in a new record as down.
func Down(n *v1.Node, now time.Time) {
	n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, timestamppb.New(now)
}

// Returned marks a node in a new record as up again after it was down. It counts the
// recent returns. Services that were not ready get the time of the return as their
// start, so the time while the node was down does not count.
func Returned(n *v1.Node, now time.Time) {
	if last := n.GetReturnTime(); last == nil || now.Sub(last.AsTime()) > forgetFlapsAfter {
		n.Flaps = 0
	}
	if n.GetFlaps() < math.MaxUint32 {
		n.Flaps++
	}
	n.ReturnTime = timestamppb.New(now)
	n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_UP, n.GetReturnTime()
	for _, a := range n.GetAssignments() {
		if a.GetUnreadyTime() != nil {
			edit(n, a.GetService(), func(a *v1.Assignment) { a.UnreadyTime = n.GetReturnTime() })
		}
	}
}
