package node

import (
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// LocalMailboxes names the services of a node whose mailboxes are on its own disk, or returns nil. They count
// also if the node does not serve them now.
func LocalMailboxes(n *v1.Node) *v1.Reason {
	claimed := slice.Map(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName)
	local := slice.Filter(claimed, func(service string) bool { return Store(n, service) == Local })
	if len(local) == 0 {
		return nil
	}
	return reasons.New(reasons.HostHasMailboxes, "node", n.GetId(), "services", reasons.List(local))
}

// NotEmpty says what the cluster would lose with the host of a node: services, sessions, mail or users.
// It returns nil if the node is drained, and current reports show none of these.
func NotEmpty(n *v1.Node) *v1.Reason {
	why := reasons.New(reasons.HostNotEmpty, "node", n.GetId())
	left := InUse(n)
	left.Queued, left.UserGroups = max(left.Queued, listedMessages(n)), n.GetUserGroups()
	isCurrent := n.GetState() == v1.NodeState_NODE_STATE_UP && !AgentLags(n) && !n.GetUnconfirmed()
	switch {
	case !HasDrain(n):
		why.Args["undrained"] = reasons.Flag(true)
	case len(n.GetAssignments()) > 0:
		why.Args["services"] = reasons.List(slice.Map(n.GetAssignments(), (*v1.Assignment).GetService))
	case !left.None():
		reasons.With(why, left.Reason(n.GetId()))
	case !isCurrent && n.GetState() != v1.NodeState_NODE_STATE_DOWN:
		reasons.With(why, reasons.New(reasons.AgentLags))
	default:
		return nil
	}
	return why
}

// listedMessages counts the messages in the lists of a node's own queues. These include held and unconfirmed ones.
func listedMessages(n *v1.Node) (count uint32) {
	for _, d := range n.GetDaemons() {
		isOnDisk := func(c *v1.ServiceClaim) bool { return c.GetDaemon() == d.GetName() && c.GetLocalQueue() }
		if slices.ContainsFunc(n.GetClaims().GetServices(), isOnDisk) {
			count += d.GetQueue().GetMessages()
		}
	}
	return count
}
