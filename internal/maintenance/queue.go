package maintenance

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// What a maintenance does with queued mail. WaitForQueue is the zero value, so that it needs no newer schema.
const (
	WaitForQueue = v1.MaintenanceQueue_MAINTENANCE_QUEUE_UNSPECIFIED
	KeepQueue    = v1.MaintenanceQueue_MAINTENANCE_QUEUE_KEEP
	MoveQueue    = v1.MaintenanceQueue_MAINTENANCE_QUEUE_MOVE
)

// KnowsQueueChoice reports whether the agent of a node can keep a queue, and compares transports in a move.
func KnowsQueueChoice(n *v1.Node) bool { return n.GetAgentCapability() >= 4 }

// SeesDeliveries reports whether the agent of a node can tell when a stop would double a message.
func SeesDeliveries(n *v1.Node) bool {
	return !slices.ContainsFunc(n.GetDaemons(), (*v1.DaemonReport).GetDeliveriesUnknown)
}

// KeepsQueue reports whether a node must leave its queued mail on its disk now. An operator's move
// comes first, since it needs the daemon.
func KeepsQueue(n *v1.Node) bool {
	moves := n.GetQueueMove().GetProgress().GetState() == v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING
	return n.GetSettings().GetDrain().GetKeepQueue() && KnowsQueueChoice(n) && SeesDeliveries(n) && !moves
}
