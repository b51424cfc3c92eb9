package effect

import (
	"math"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// forgetFlapsAfter is the time between two returns of a node that resets its flap count.
const forgetFlapsAfter = time.Hour

// Down marks a node as down in an unpublished record.
func Down(n *v1.Node, now time.Time) {
	n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, timestamppb.New(now)
}

// Returned marks a node as up again in an unpublished record, and counts the return as a
// flap. It resets each UnreadyTime that is set to now, so that the node's downtime does
// not count as a failure of the service.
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
