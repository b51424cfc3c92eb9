package fsm

import (
	"fmt"
	"slices"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// stateEvents has the kind of event for each new state of a node.
var stateEvents = map[v1.NodeState]string{
	v1.NodeState_NODE_STATE_UP:      EventNodeUp,
	v1.NodeState_NODE_STATE_SUSPECT: EventNodeSuspect,
	v1.NodeState_NODE_STATE_DOWN:    EventNodeDown,
}

// setNodeStates records the nodes' states and the safe mode as the leader
// computed them. Each change can be refused separately. A change applies only
// if the node still has the same agent. Assignments do not change.
func (d *draft) setNodeStates(c *storev1.SetNodeStates) *storev1.Result {
	if n := len(c.GetChanges()); n > maxNodesInWave {
		return invalid(fmt.Errorf("%d changes of state in one command; at most %d", n, maxNodesInWave))
	}
	result := &storev1.Result{}
	if why := d.updateSafeMode(c.GetSafeMode(), result); why != nil {
		result.Parts = append(result.Parts, &storev1.PartRefusal{Message: why})
	}
	for _, change := range c.GetChanges() {
		if why := d.setNodeState(change, result); why != nil {
			result.Parts = append(result.Parts, &storev1.PartRefusal{Node: clip(change.GetId()), Message: why})
		}
	}
	return result
}

// setNodeState returns the reason if it refuses the change, or nil.
func (d *draft) setNodeState(c *storev1.NodeStateChange, result *storev1.Result) *v1.Reason {
	kind, known := stateEvents[c.GetState()]
	before := d.nodes.get(c.GetId())
	switch {
	case !known:
		return reasons.New(reasons.UnknownValue, "value", reasons.Number(c.GetState()))
	case before == nil:
		return reasons.New(reasons.NoNode, "node", clip(c.GetId()))
	case before.GetInstance() != c.GetInstance():
		return reasons.New(reasons.OtherInstance, "node", c.GetId())
	case c.GetState() == v1.NodeState_NODE_STATE_UP && (d.retired(before) || before.GetRenamedTo() != ""):
		return reasons.New(reasons.NodeRemoved, "node", c.GetId())
	case before.GetState() != c.GetState():
		d.changeNodeState(before, c, kind)
		result.Changed = true
	case d.missesHeartbeats(c) && !before.GetMissedHeartbeats():
		after := node.Copy(before)
		after.MissedHeartbeats = true
		d.putNode(before, after)
		result.Changed = true
	}
	if d.since(schema.Second) && c.GetState() == v1.NodeState_NODE_STATE_SUSPECT && d.closePorts(d.nodes.get(c.GetId()), c.GetClosedServices()) {
		result.Changed = true
	}
	return nil
}

func (d *draft) missesHeartbeats(c *storev1.NodeStateChange) bool {
	return d.since(schema.Sixth) && c.GetReason().GetCode() == reasons.HeartbeatsMissed
}

// portClosed is the detail of a report that closePorts has replaced.
const portClosed = "its agent is gone, and its port refuses connections"

// closePorts marks ready services of a node as failing and lost, until its agent reports again.
// It reports whether there were any.
func (d *draft) closePorts(before *v1.Node, services []string) bool {
	var after *v1.Node
	for i, r := range before.GetReports() {
		if !slices.Contains(services, r.GetService()) || !node.CountsForFloor(before, r.GetService()) {
			continue
		}
		if after == nil {
			after = node.Copy(before)
			after.Reports = slices.Clone(before.GetReports())
		}
		after.Reports[i] = &v1.ServiceReport{
			Service: r.GetService(), State: v1.ServiceState_SERVICE_STATE_FAILING, PortClosed: true, ChangeTime: d.env.GetTime(), Detail: portClosed,
			QueuedMessages: r.QueuedMessages, Notices: r.GetNotices(),
		}
	}
	if after != nil {
		d.putNode(before, after)
	}
	return after != nil
}

// changeNodeState gives a node another state, and emits an event of a kind.
func (d *draft) changeNodeState(before *v1.Node, c *storev1.NodeStateChange, kind string) {
	after := node.Copy(before)
	if before.GetState() == v1.NodeState_NODE_STATE_DOWN {
		d.markUp(after)
	}
	after.State, after.StateChangeTime = c.GetState(), d.env.GetTime()
	after.MissedHeartbeats = d.missesHeartbeats(c)
	why := boundReason(c.GetReason())
	if mail := node.Stranded(after); mail != nil && d.since(schema.Second) {
		why = reasons.With(mail, why)
	}
	d.emit(&v1.Event{Kind: kind, Node: c.GetId(), Reason: why, Before: enum.Word(before.GetState())})
	d.putNode(before, after)
}
