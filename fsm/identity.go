package fsm

import (
	"cmp"
	"time"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/enum"
	"roster/proto/naming"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// A host's disk can be copied, together with its agent's data folder. Two agents then have
// the same node id and instance. They differ only in Process, a random id that an agent
// chooses at each start. So a copy looks like a restarted agent.

// SecondAgentLasts is how long a second agent is remembered after it was last refused.
const SecondAgentLasts = 5 * refusedEventInterval / 2

// SecondAgent returns the agent that was recently refused because the node already has an
// agent, or nil.
func SecondAgent(n *v1.Node, now time.Time) *v1.SecondAgent {
	if s := n.GetSecondAgent(); s != nil && now.Sub(s.GetRefuseTime().AsTime()) < SecondAgentLasts {
		return s
	}
	return nil
}

// otherAgent reports whether a registration comes from a process other than the node's
// current agent.
func otherAgent(n *v1.Node, c *storev1.RegisterNode) bool {
	return n.GetInstance() != c.GetInstance() || n.GetProcess() != c.GetProcess()
}

// live reports whether the node is known to have a connected agent. After a restore, it
// returns false until the agent has reported.
func live(n *v1.Node) bool {
	return n.GetState() == v1.NodeState_NODE_STATE_UP && !n.GetUnconfirmed()
}

// mayTakeOver reports whether a new agent may become the node's agent. A live agent keeps
// its node, unless an operator has replaced the agent. If the node is suspect and a second
// agent is known, only an agent with the current address may take over. That allows a
// restart on the same host.
func (d *draft) mayTakeOver(n *v1.Node, c *storev1.RegisterNode) bool {
	switch {
	case d.retired(n):
		return true
	case n.GetState() == v1.NodeState_NODE_STATE_SUSPECT:
		return SecondAgent(n, d.now()) == nil || n.GetAddress() == c.GetAddress()
	}
	return !live(n)
}

// FormerName returns the node that an agent had before its host was renamed, or nil. That
// node has the same instance and address, and is not yet marked as renamed.
func FormerName(nodes []*v1.Node, id, instance, address string) *v1.Node {
	for _, n := range nodes {
		if n.GetInstance() == instance && n.GetId() != id && n.GetAddress() == address && address != "" && n.GetRenamedTo() == "" {
			return n
		}
	}
	return nil
}

// MayBeRenamed reports whether a registration can be that of a renamed host: the agent has a set,
// and its name is new or was given up in a rename. named is the record with that name, or nil.
func MayBeRenamed(named *v1.Node, c *storev1.RegisterNode) bool {
	return c.GetReportedGeneration() > 0 && (named == nil || named.GetRenamedTo() != "")
}

// formerName is FormerName for an agent that registers. It returns nil if the old node is
// still up, because the data folder was then copied to another host.
func (d *draft) formerName(before *v1.Node, c *storev1.RegisterNode) *v1.Node {
	if !MayBeRenamed(before, c) {
		return nil
	}
	old := FormerName(d.base.Nodes(), c.GetId(), c.GetInstance(), c.GetAddress())
	if old == nil {
		return nil
	}
	// Another command of this entry may have changed the node.
	if old = d.nodes.get(old.GetId()); old == nil || old.GetState() == v1.NodeState_NODE_STATE_UP || old.GetRenamedTo() != "" || d.retired(old) {
		return nil
	}
	return old
}

// rename moves a node's assignments, settings and reports to the record with its new id.
// Running services continue, and are not counted twice for floors.
func (d *draft) rename(old, before *v1.Node, c *storev1.RegisterNode, claims *v1.NodeClaims) *storev1.Result {
	after := node.Copy(old)
	after.Id, after.Claims, after.RegisterTime = c.GetId(), claims, d.env.GetTime()
	after.Process, after.AgentVersion, after.ReportedGeneration = c.GetProcess(), clip(c.GetVersion()), c.GetReportedGeneration()
	after.AgentCapability, after.BootId = c.GetCapability(), clip(c.GetBootId())
	if d.since(schema.Second) {
		after.Trust = c.GetTrust()
	}
	after.Generation = max(old.GetGeneration(), before.GetGeneration(), c.GetReportedGeneration()) + 1
	after.Assignments = nil
	for _, a := range old.GetAssignments() {
		a = node.CopyAssignment(a)
		a.Node = c.GetId()
		after.Assignments = append(after.Assignments, a)
	}
	takeEffect(after)
	d.markUp(after)

	left := node.Copy(old)
	left.State, left.StateChangeTime, left.RenamedTo = v1.NodeState_NODE_STATE_DOWN, d.env.GetTime(), c.GetId()
	left.Assignments, left.Reports, left.Backoffs, left.LocalData, left.Unconfirmed = nil, nil, nil, nil, false
	left.Generation++

	if before == nil {
		d.emit(&v1.Event{Kind: EventNodeRegistered, Node: c.GetId()})
	} else {
		d.emit(&v1.Event{Kind: EventNodeUp, Node: c.GetId(), Before: enum.Word(before.GetState())})
	}
	d.emit(&v1.Event{Kind: EventNodeRenamed, Node: old.GetId(), Before: enum.Word(old.GetState()), Message: reasons.OfEvent(EventNodeRenamed, "name", c.GetId())})
	d.putNode(before, after) // before the old record, so that no ready count drops
	d.putNode(old, left)
	return &storev1.Result{Generation: after.GetGeneration(), Changed: true}
}

// replaceNode lets a new agent take over a node and its slots. The old agent is refused
// from now on. The node's services continue to run, and count for floors until the node is
// down.
func (d *draft) replaceNode(before *v1.Node, c *storev1.ReplaceNode) *storev1.Result {
	if d.retired(before) {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	if before.GetState() == v1.NodeState_NODE_STATE_UP && !c.GetForce() {
		return refused(codeFailedPrecondition, reasons.NodeInUse, "node", c.GetId(), "down", "no")
	}
	after := node.Copy(before)
	if after.GetState() == v1.NodeState_NODE_STATE_UP {
		after.State, after.StateChangeTime = v1.NodeState_NODE_STATE_SUSPECT, d.env.GetTime()
	}
	voidUsers(after) // a fence by its name could now hit the new machine
	d.retire(before)
	d.emit(&v1.Event{Kind: EventNodeReplaced, Node: c.GetId(), Before: enum.Word(before.GetState())})
	return d.putNode(before, after)
}

// refusedEventInterval is the minimum time between two events about refused agents of
// one node.
const refusedEventInterval = time.Minute

// noteAgent records that an agent was refused. If the agent tries again and
// again, only one event per refusedEventInterval is stored.
func (d *draft) noteAgent(c *storev1.NoteAgent) *storev1.Result {
	if err := cmp.Or(naming.Err(naming.NodeID(c.GetId())), checkIdentifier("instance of node "+c.GetId(), c.GetInstance())); err != nil {
		return invalid(err)
	}
	since := d.now().Add(-refusedEventInterval)
	for i := d.events.len() - 1; i >= 0 && i >= d.events.len()-maxNotesSeen; i-- {
		e := d.events.at(i)
		if !e.GetTime().AsTime().After(since) {
			break
		}
		if e.GetKind() == EventAgentRefused && e.GetNode() == c.GetId() {
			return &storev1.Result{}
		}
	}
	if n := d.nodes.get(c.GetId()); n != nil {
		after := node.Copy(n)
		after.SecondAgent = &v1.SecondAgent{Address: clip(c.GetAddress()), RefuseTime: d.env.GetTime()}
		d.putNode(n, after)
	}
	d.emit(&v1.Event{
		Kind: EventAgentRefused, Node: c.GetId(), Reason: boundReason(c.GetReason()),
		Message: reasons.OfEvent(EventAgentRefused, "instance", c.GetInstance(), "address", clip(c.GetAddress())),
	})
	return &storev1.Result{Changed: true}
}
