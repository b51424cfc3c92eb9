package node

import (
	"maps"
	"slices"

	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Remaining is what would be lost if services on a node stopped now: open sessions by
// service, and accepted messages that are only on this node's disk.
type Remaining struct {
	Sessions map[string]uint32
	Queued   uint32
	// Uncounted is true if the length of a queue is unknown.
	Uncounted bool
	// UncountedSessions lists the services whose sessions or deliveries are unknown.
	UncountedSessions []string
	// UserGroups counts the groups of users that must still leave.
	UserGroups uint32

	node *v1.Node
}

// None reports whether nothing is left.
func (l Remaining) None() bool {
	return len(l.Sessions)+len(l.UncountedSessions) == 0 && l.Queued+l.UserGroups == 0 && !l.Uncounted
}

// InUse returns the open sessions and queued messages of all services on a node.
func InUse(n *v1.Node) Remaining {
	return leftOf(n, func(*v1.ServiceReport) bool { return true })
}

// Ending returns the sessions and messages of the services that should no longer serve on
// a node. This includes services without an assignment: their daemon keeps running
// without a port until its queue is empty.
func Ending(n *v1.Node) Remaining {
	ends := func(r *v1.ServiceReport) bool {
		return Assignment(n, r.GetService()).GetWanted() != v1.Wanted_WANTED_SERVING
	}
	l := leftOf(n, ends)
	if n.GetUserGroups() > 0 && !slices.ContainsFunc(n.GetReports(), func(r *v1.ServiceReport) bool { return HasUsers(n, r.GetService()) && !ends(r) }) {
		l.UserGroups = n.GetUserGroups()
	}
	return l
}

// leftOf adds up the sessions and messages of the chosen services. All services of a
// daemon report the same queue, so each queue counts once.
func leftOf(n *v1.Node, chosen func(*v1.ServiceReport) bool) Remaining {
	l, queues := Remaining{Sessions: map[string]uint32{}, node: n}, map[string]uint32{}
	for _, r := range n.GetReports() {
		empty := r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINED && !r.GetQueueKept()
		if !chosen(r) || empty {
			continue
		}
		// The agent does not stop a service that serves without an assignment.
		alone := r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && Assignment(n, r.GetService()) == nil
		if r.GetSessions() > 0 && !alone {
			l.Sessions[r.GetService()] = r.GetSessions()
		}
		blind := IsUnknown(r, v1.Observed_OBSERVED_UNIT)
		if r.Sessions == nil && !alone && r.GetState() != v1.ServiceState_SERVICE_STATE_STOPPED &&
			(blind || IsUnknown(r, v1.Observed_OBSERVED_SESSIONS) || IsUnknown(r, v1.Observed_OBSERVED_DELIVERIES)) {
			l.UncountedSessions = append(l.UncountedSessions, r.GetService())
		}
		queue := "service " + r.GetService()
		claim := Claim(n, r.GetService())
		if daemon := claim.GetDaemon(); daemon != "" {
			queue = "daemon " + daemon
		}
		if claim.GetLocalQueue() && r.QueuedMessages == nil &&
			(blind || r.GetQueueKept() || IsUnknown(r, v1.Observed_OBSERVED_QUEUE) || r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINING) {
			l.Uncounted = true
		}
		queues[queue] = max(queues[queue], r.GetQueuedMessages())
	}
	for _, messages := range queues {
		l.Queued += messages
	}
	return l
}

// Stranded says how many messages are queued only on a node that is down. It returns nil if
// there are none. A queue of unknown length may have some.
func Stranded(n *v1.Node) *v1.Reason {
	if n.GetState() != v1.NodeState_NODE_STATE_DOWN || n.GetRenamedTo() != "" || QueuedArg(InUse(n)) == "" {
		return nil
	}
	return reasons.New(reasons.MailStranded, "node", n.GetId(), "messages", QueuedArg(InUse(n)))
}

// QueuedArg returns the queued messages as an argument of a reason. It is empty if there are none.
func QueuedArg(l Remaining) string {
	if l.Uncounted {
		return reasons.Uncounted
	}
	return reasons.NumberOrEmpty(l.Queued)
}

// HasDrain reports whether an operator or a maintenance drains a node, or has drained it.
func HasDrain(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// Drained reports whether an operator has drained a node and nothing is left on it.
func Drained(n *v1.Node) bool {
	return HasDrain(n) && len(n.GetAssignments()) == 0 && Ending(n).None()
}

// Reason returns what is left on a node as a reason; nil if nothing is left.
func (l Remaining) Reason(node string) *v1.Reason {
	if l.None() {
		return nil
	}
	var open []string
	for _, service := range slices.Sorted(maps.Keys(l.Sessions)) {
		open = append(open, service+"="+reasons.Number(l.Sessions[service]))
	}
	for _, service := range l.UncountedSessions {
		open = append(open, service+"="+reasons.Uncounted)
	}
	isTask := func(service string) bool { return Claim(l.node, service).GetTask() }
	tasks := slice.Filter(append(slices.Sorted(maps.Keys(l.Sessions)), l.UncountedSessions...), isTask)
	return reasons.New(reasons.LeftOnNode, "node", node, "open", reasons.List(open), "tasks", reasons.List(tasks), "messages", QueuedArg(l),
		"percent", reasons.NumberOrEmpty(usergroup.Percent(int(l.UserGroups))))
}

// DrainedByOperator reports whether an operator has drained a node, and not only a maintenance.
func DrainedByOperator(n *v1.Node) bool {
	drain := n.GetSettings().GetDrain()
	return drain != nil && (drain.GetMaintenance() == 0 || drain.GetOutlastsMaintenance())
}
