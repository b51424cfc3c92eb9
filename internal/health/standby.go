package health

import (
	"cmp"
	"slices"

	"roster/internal/mail/background"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Each node that runs the task push sends every push. Several nodes have it while it moves, beside
// a stand-in, and in a pool of two. Then the best one sends, and the others are on standby.

// SendsPush reports whether a node has the task push and runs it, even if its check fails.
func SendsPush(n *v1.Node) bool {
	r := node.Report(n, background.Push)
	return node.HasPush(n) && node.Live(n) && !n.GetUnconfirmed() && r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && !r.GetStandby()
}

// PushSenders returns the nodes for which SendsPush holds.
func PushSenders(nodes []*v1.Node) []*v1.Node { return slice.Filter(nodes, SendsPush) }

// StandbyTasks returns the tasks that a node leaves to a better one. It does so only once that node
// sends, so a handover loses no push. senders is called only for a node with push.
func StandbyTasks(n *v1.Node, senders func() []*v1.Node) []string {
	// Standby would hide a start that fails.
	if !node.HasPush(n) || node.Report(n, background.Push).GetState() == v1.ServiceState_SERVICE_STATE_FAILING {
		return nil
	}
	users := GroupOf(n, background.Push)
	if slices.ContainsFunc(senders(), func(o *v1.Node) bool { return users.MayBeOn(o) && compareSenders(o, n) < 0 }) {
		return []string{background.Push}
	}
	return nil
}

// compareSenders sorts the better sender first: the one with the better grade, then the one that will stay.
func compareSenders(a, b *v1.Node) int {
	assigned := func(n *v1.Node) *v1.Assignment { return node.Assignment(n, background.Push) }
	grade := func(n *v1.Node) Grade {
		if node.Unplaced(n, background.Push) { // its report must not silence the node of a pool
			return Gone
		}
		return Of(n, background.Push).Outlook
	}
	leaves := func(n *v1.Node) int {
		switch {
		case node.HasDrain(n):
			return 2
		case assigned(n).GetStandIn():
			return 1
		}
		return 0
	}
	newerFirst := assigned(b).GetChangeTime().AsTime().Compare(assigned(a).GetChangeTime().AsTime())
	return cmp.Or(cmp.Compare(grade(a), grade(b)), cmp.Compare(leaves(a), leaves(b)), newerFirst, cmp.Compare(a.GetId(), b.GetId()))
}
