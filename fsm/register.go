package fsm

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/naming"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// firstGeneration is the generation of a new node's empty set. It is above 0,
// the generation of an agent that never had a set.
const firstGeneration = 1

// registerNode records that an agent opened a session. A known node keeps its
// assignments and settings, even with a new agent. A second agent is refused
// while the current one is up. A removed agent is refused too.
func (d *draft) registerNode(c *storev1.RegisterNode) *storev1.Result {
	if err := cmp.Or(
		naming.Err(naming.NodeID(c.GetId())),
		checkIdentifier("instance of node "+c.GetId(), c.GetInstance()),
		checkText("process of node "+c.GetId(), c.GetProcess(), maxName),
	); err != nil {
		return invalid(err)
	}
	claims, err := normalizeClaims(c.GetClaims())
	if err != nil {
		return invalid(fmt.Errorf("node %s: %w", c.GetId(), err))
	}
	if d.removed.get(removedKeyOf(c.GetId(), c.GetInstance())) != nil {
		return refused(codeFailedPrecondition, reasons.NodeRemoved, "node", c.GetId())
	}
	before := d.nodes.get(c.GetId())
	if before == nil && d.nodeCount >= d.limits.nodes {
		return refused(codeResourceExhausted, reasons.Full, "count", reasons.Number(d.nodeCount), "kind", "nodes")
	}
	if old := d.formerName(before, c); old != nil {
		return d.rename(old, before, c, claims)
	}
	if before == nil {
		return d.registerNew(c, claims)
	}
	if otherAgent(before, c) && !d.mayTakeOver(before, c) {
		return refused(codeAlreadyExists, reasons.NodeInUse, "node", c.GetId(), "address", before.GetAddress())
	}
	after := node.Copy(before)
	after.AgentVersion, after.ReportedGeneration, after.Trust = clip(c.GetVersion()), c.GetReportedGeneration(), c.GetTrust()
	after.AgentCapability, after.BootId = c.GetCapability(), clip(c.GetBootId())
	if otherAgent(before, c) {
		after.Process, after.Address, after.SecondAgent = c.GetProcess(), clip(c.GetAddress()), nil
	}
	if before.GetRenamedTo() != "" {
		// The old name is in use again, but its assignments moved to the new name. Mark the
		// node as unconfirmed, so that the first report assigns the running services.
		after.RenamedTo, after.Unconfirmed = "", c.GetReportedGeneration() > 0
	}
	if !proto.Equal(before.GetClaims(), claims) {
		after.Claims = claims
		if d.since(schema.Sixth) {
			forgetLocalDeliveries(after)
		}
		takeEffect(after)
		if node.Observes(before) != node.Observes(after) {
			after.Generation++ // see activateNode
		}
	}
	d.markUp(after)
	if before.GetInstance() != c.GetInstance() {
		// The services of the new agent are not known yet. Moves that were planned
		// for the old agent are no longer valid.
		after.Instance, after.RegisterTime = c.GetInstance(), d.env.GetTime()
		after.Reports = nil
		voidUsers(after) // otherwise its first report would look like a boot of the old machine
		after.Generation++
		after.Backoffs, after.Ahead, after.Supersedes, after.HostFreeze = nil, nil, nil, ""
	}
	if proto.Equal(before, after) {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	d.emitRegistered(before, after)
	return d.putNode(before, after)
}

// forgetLocalDeliveries frees the services of an MTA that no longer delivers to the node's own disk. The
// mailboxes there belong to other services.
func forgetLocalDeliveries(n *v1.Node) {
	n.LocalData = slice.Filter(n.GetLocalData(), func(service string) bool { return !node.Relays(n, service) })
}

func (d *draft) registerNew(c *storev1.RegisterNode, claims *v1.NodeClaims) *storev1.Result {
	n := &v1.Node{
		Id: c.GetId(), Instance: c.GetInstance(), Claims: claims,
		State: v1.NodeState_NODE_STATE_UP, StateChangeTime: d.env.GetTime(), RegisterTime: d.env.GetTime(),
		Generation: firstGeneration, ReportedGeneration: c.GetReportedGeneration(), AgentVersion: clip(c.GetVersion()),
		Process: c.GetProcess(), Address: clip(c.GetAddress()), Trust: c.GetTrust(), AgentCapability: c.GetCapability(),
		BootId: clip(c.GetBootId()),
	}
	takeEffect(n)
	// The agent holds a set that this state does not know, so the state was
	// restored from an older one. The agent must not get an empty set.
	n.Unconfirmed = c.GetReportedGeneration() > 0
	n.NeedsPool = d.since(schema.Third) && d.effective != nil && node.Observes(n) && !n.GetUnconfirmed()
	d.emit(&v1.Event{Kind: EventNodeRegistered, Node: n.GetId()})
	return d.putNode(nil, n)
}

func (d *draft) emitRegistered(before, after *v1.Node) {
	switch {
	case before.GetInstance() != after.GetInstance():
		d.emit(&v1.Event{
			Kind: EventNodeRegistered, Node: after.GetId(), Message: reasons.OfEvent(EventNodeRegistered, "instance", after.GetInstance()),
			Before: enum.Word(before.GetState()),
		})
	case !proto.Equal(before.GetClaims(), after.GetClaims()):
		d.emit(&v1.Event{Kind: EventNodeUpdated, Node: after.GetId(), Message: reasons.OfEvent(EventNodeUpdated, "claims", reasons.Flag(true))})
	}
	if before.GetState() != after.GetState() {
		d.emit(&v1.Event{Kind: EventNodeUp, Node: after.GetId(), Reason: reasons.New(reasons.AgentConnected), Before: enum.Word(before.GetState())})
	}
}

// AlreadyRegistered reports whether a repeated registration would change nothing about the node
// except that it is up.
func (s *State) AlreadyRegistered(c *storev1.RegisterNode) bool {
	n := s.Node(c.GetId())
	if n == nil || otherAgent(n, c) || n.GetRenamedTo() != "" || n.GetAgentVersion() != clip(c.GetVersion()) ||
		n.GetTrust() != c.GetTrust() || n.GetAgentCapability() != c.GetCapability() || n.GetBootId() != clip(c.GetBootId()) {
		return false
	}
	normal, err := normalizeClaims(c.GetClaims())
	return err == nil && proto.Equal(n.GetClaims(), normal)
}
