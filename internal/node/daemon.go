package node

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ReplacedDaemon returns the daemon whose process is replaced when a service starts or stops
// on a node. ready reports whether its other services stay ready meanwhile; their
// sessions end in both cases. daemon is empty if the change does not affect other
// services.
func ReplacedDaemon(c *v1.ServiceClaim) (daemon string, ready bool) {
	switch c.GetChangeMode() {
	case v1.ChangeMode_CHANGE_MODE_RESTART:
		return c.GetDaemon(), false
	case v1.ChangeMode_CHANGE_MODE_OVERLAP:
		return c.GetDaemon(), true
	}
	return "", false
}

// QueueReports returns the reports on the services of a daemon that have a local queue. The
// reports on one daemon all count the same queue.
func QueueReports(n *v1.Node, daemon string) (all []*v1.ServiceReport) {
	for _, r := range n.GetReports() {
		if c := Claim(n, r.GetService()); c.GetLocalQueue() && c.GetDaemon() == daemon {
			all = append(all, r)
		}
	}
	return all
}

// RunningQueueMove returns the move of a node's queue if it has not ended, or nil.
func RunningQueueMove(n *v1.Node) *v1.QueueMove {
	if m := n.GetQueueMove(); m.GetProgress().GetState() == v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING {
		return m
	}
	return nil
}

// QueueMoveFailure returns why the last move of a node's queue failed, or why it waits. It may
// be nil.
func QueueMoveFailure(n *v1.Node) *v1.Reason {
	m := n.GetQueueMove()
	why := reasons.QuoteAgent(m.GetProgress().GetLastError(), m.GetProgress().GetDiagnosis())
	if m.GetProgress().GetRelayRefused() {
		return reasons.With(reasons.New(reasons.QueueRelayRefused, "node", n.GetId(), "to", m.GetTo()), why)
	}
	return why
}

// SenderAddresses returns the addresses from which receivers may get mail of a node.
func SenderAddresses(n *v1.Node) []string {
	if Sender(n).GetRelayHost() != "" {
		return nil
	}
	return Sender(n).GetAddresses()
}
