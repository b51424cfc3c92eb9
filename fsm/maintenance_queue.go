package fsm

import (
	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// ReadyForWork is like node.Drained, but accepts the mail that a maintenance keeps. To all others
// such a node is not drained, since they may remove its host.
func ReadyForWork(n *v1.Node) bool {
	if !maintenance.KeepsQueue(n) {
		return node.Drained(n)
	}
	clients := node.Ending(n)
	clients.Queued, clients.Uncounted = 0, false
	return len(n.GetAssignments()) == 0 && clients.None() && !MailHoldsWork(n)
}

// MailHoldsWork reports whether the drain of a node waits for a queue that is not kept.
func MailHoldsWork(n *v1.Node) bool {
	if maintenance.KeepsQueue(n) {
		n = node.Copy(n)
		n.Reports = slice.Filter(n.GetReports(), func(r *v1.ServiceReport) bool { return !r.GetQueueKept() })
	}
	left := node.Ending(n)
	return left.Queued > 0 || left.Uncounted
}

// QueueMayLeave reports whether Apply would let a move of a daemon's queue begin now.
func QueueMayLeave(n *v1.Node, daemon string) bool {
	_, refusal := queueToMove(n, daemon)
	return refusal == nil
}

// TakesQueueUnattended reports whether a maintenance may move a queue to a node. No operator is there to
// accept a difference, so the target must be able to compare each message. That is not needed if the move
// uses the operator's own command, `move_queue`.
func TakesQueueUnattended(topology *v1.Topology, from *v1.Node, daemon string, to *v1.Node) bool {
	source := node.Daemon(from, daemon)
	if !source.GetMovesQueue() || !maintenance.KnowsQueueChoice(from) {
		return false
	}
	way, why := wayOfQueue(schema.Fourth, topology, from, daemon, to)
	if why != "" {
		return false
	}
	compares := way.daemon != "" && maintenance.KnowsQueueChoice(to)
	return compares || source.GetHandover() == nil
}

// moveForMaintenance begins the move that the leader has chosen for a draining node.
func (d *draft) moveForMaintenance(e *v1.MaintenanceNode, c *storev1.MoveQueue) *storev1.Result {
	m := d.maintenance
	ordered := m.GetSettings().GetQueue() == maintenance.MoveQueue && e.GetPhase() == maintenance.Draining && c.GetId() == e.GetNode()
	from, to := d.nodes.get(c.GetId()), d.nodes.get(c.GetTo())
	if !ordered || to == nil || !TakesQueueUnattended(d.effective, from, c.GetDaemon(), to) {
		return refused(codeAborted, reasons.ChangedWhilePlanning)
	}
	return d.moveQueueFor(m, c)
}
