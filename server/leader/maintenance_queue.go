package leader

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// moveEvery is the shortest time between two moves of one queue.
const moveEvery = 20 * time.Second

// queueNotice says what the maintenance will do about the mail that a node has now. It may return nil.
func (v *maintenanceView) queueNotice(n *v1.Node) *v1.Reason {
	used := node.InUse(n)
	messages := reasons.NumberOrEmpty(used.Queued)
	if used.Uncounted {
		messages = reasons.Uncounted
	}
	if messages == "" {
		return nil
	}
	holds := func(why string) *v1.Reason {
		limit := duration.Text(v.limit(maintenance.Draining, n))
		return reasons.New(reasons.QueueHoldsWork, "node", n.GetId(), "messages", messages, "delay", limit, "why", why)
	}
	lacksTarget := func(daemon string) bool { return len(v.queueTargets(n, daemon)) == 0 }
	switch choice := v.m.GetSettings().GetQueue(); {
	case choice == maintenance.WaitForQueue:
		return holds("wait")
	case choice == maintenance.KeepQueue && !maintenance.SeesDeliveries(n):
		return holds("deliveries")
	case choice == maintenance.KeepQueue:
		return reasons.New(reasons.QueueKept, "node", n.GetId(), "messages", messages)
	case used.Uncounted || slices.ContainsFunc(filledQueues(n), lacksTarget):
		return holds("target")
	}
	return reasons.New(reasons.QueueWillMove, "node", n.GetId(), "messages", messages)
}

// filledQueues returns the daemons of a node that have queued mail, sorted.
func filledQueues(n *v1.Node) (daemons []string) {
	for _, r := range n.GetReports() {
		if r.GetQueuedMessages() > 0 {
			daemons = append(daemons, node.Claim(n, r.GetService()).GetDaemon())
		}
	}
	slices.Sort(daemons)
	return slices.Compact(daemons)
}

// queueTargets returns the nodes that may take the queue of a daemon, the best first. A node with the
// same services probably has the same routes. One that is still to be drained would pass the mail on.
func (v *maintenanceView) queueTargets(from *v1.Node, daemon string) []string {
	targets := slice.Filter(v.cluster.Nodes, func(to *v1.Node) bool {
		return unreachable(to) == nil && v.frozen(to) == nil && fsm.TakesQueueUnattended(v.cluster.Topology, from, daemon, to)
	})
	pending := maintenance.In(v.m, maintenance.Pending)
	drawbacks := map[*v1.Node]int{}
	for _, to := range targets {
		for _, a := range from.GetAssignments() {
			if !health.Working(to, a.GetService()) {
				drawbacks[to] = 2
			}
		}
		if slices.Contains(pending, to.GetId()) {
			drawbacks[to]++
		}
	}
	slices.SortStableFunc(targets, func(a, b *v1.Node) int { return cmp.Compare(drawbacks[a], drawbacks[b]) })
	return slice.Map(targets, (*v1.Node).GetId)
}

// lastMove returns the move of a node's queue that began in its present phase, or nil.
func lastMove(e *v1.MaintenanceNode, n *v1.Node) *v1.QueueMove {
	if n.GetQueueMove().GetCreateTime().AsTime().Before(e.GetChangeTime().AsTime()) {
		return nil
	}
	return n.GetQueueMove()
}

// nextMove returns the move that a draining node must begin now, or nil. What one target has left
// is offered to the next one, until the deadline or until an operator cancels a move.
func (v *maintenanceView) nextMove(e *v1.MaintenanceNode, n *v1.Node) *storev1.MoveQueue {
	if v.m.GetSettings().GetQueue() != maintenance.MoveQueue || node.RunningQueueMove(n) != nil {
		return nil
	}
	last := lastMove(e, n)
	if last.GetProgress().GetState() == v1.QueueMoveState_QUEUE_MOVE_STATE_CANCELLED {
		return nil
	}
	moves := v.possibleMoves(n)
	if len(moves) == 0 {
		return nil
	}
	tried := slices.IndexFunc(moves, func(m *storev1.MoveQueue) bool {
		return m.GetDaemon() == last.GetDaemon() && m.GetTo() == last.GetTo()
	})
	next := moves[(tried+1)%len(moves)]
	if next.GetDaemon() == last.GetDaemon() && v.now.Sub(last.GetCreateTime().AsTime()) < moveEvery {
		return nil
	}
	return next
}

// PossibleQueueMoves returns the moves that a maintenance could begin for the queues of a node, the best first.
func PossibleQueueMoves(state *fsm.State, n *v1.Node, now time.Time) []*v1.PossibleQueueMove {
	v := &maintenanceView{state: state, m: state.Maintenance(), cluster: planner.Cluster(state, state.Effective(), now), now: now}
	return slice.Map(v.possibleMoves(n), func(m *storev1.MoveQueue) *v1.PossibleQueueMove {
		return &v1.PossibleQueueMove{Node: m.GetId(), Daemon: m.GetDaemon(), To: m.GetTo()}
	})
}

// possibleMoves lists each queue of a node that may move now, with each of its targets.
func (v *maintenanceView) possibleMoves(n *v1.Node) (moves []*storev1.MoveQueue) {
	for _, daemon := range filledQueues(n) {
		if !fsm.QueueMayLeave(n, daemon) {
			continue
		}
		targets := v.queueTargets(n, daemon)
		for _, unconfirmed := range node.Daemon(n, daemon).GetQueue().GetUnconfirmed() {
			if slices.Contains(targets, unconfirmed.GetDetail()) {
				targets = []string{unconfirmed.GetDetail()} // only that node has the receipts
			}
		}
		for _, to := range targets {
			moves = append(moves, &storev1.MoveQueue{Id: n.GetId(), Daemon: daemon, To: to})
		}
	}
	return moves
}

// whyMailStays explains the queues that hold a node at the deadline of its drain.
func whyMailStays(e *v1.MaintenanceNode, n *v1.Node) []*v1.Reason {
	if !fsm.MailHoldsWork(n) {
		return nil
	}
	last := lastMove(e, n)
	if stays := last.GetProgress().GetStays(); len(stays) > 0 {
		return health.QueueStays(n, stays)
	}
	if last != nil {
		return append(health.QueueFixes(n), node.QueueMoveFailure(n))
	}
	return health.QueueFixes(n)
}
