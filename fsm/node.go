package fsm

import (
	"cmp"
	"maps"

	"roster/fsm/effect"
	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// defaultCapacity is used if the claimed capacity is 0.
const defaultCapacity = 100

// putNode stores a node's record and updates everything that depends on it:
// index, ready counts, events about readiness, and the list of local mailboxes.
// before is nil for a new node. It returns the result of a command that changed the node.
func (d *draft) putNode(before, after *v1.Node) *storev1.Result {
	after.Index = d.index
	if before != nil && before.GetClaims() != after.GetClaims() {
		effect.KeepMailboxes(after)
	}
	d.nodeCount += oneIf(before == nil)
	d.unconfirmed += oneIf(after.GetUnconfirmed()) - oneIf(before.GetUnconfirmed())
	hasNewSet := before.GetGeneration() != after.GetGeneration()
	if d.trackReady(before, after) || hasNewSet {
		after.AssignmentIndex = d.index
	}
	switch {
	case hasNewSet:
		after.SettingsChanges = 0
	case before.GetSettings() != after.GetSettings() && d.since(schema.Sixth):
		// A write with the old expected_generation must now fail. A new set would cost a message and a report.
		after.Generation++
		after.SettingsChanges++
	}
	d.nodes.put(after)
	d.notePlanning(before, after)
	d.keepNames(before, after)
	if node.Drained(after) && !node.Drained(before) {
		d.emit(&v1.Event{Kind: EventNodeDrained, Node: after.GetId()})
	}
	return &storev1.Result{Generation: after.GetGeneration(), Changed: true}
}

func oneIf(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// takeEffect sets a node's region, zone, capacity, mode and labels. The operator's settings
// override the agent's claims.
func takeEffect(n *v1.Node) {
	claims, settings := n.GetClaims(), n.GetSettings()
	n.Region = cmp.Or(settings.GetRegion(), claims.GetRegion())
	n.Zone = cmp.Or(settings.GetZone(), claims.GetZone())
	n.Capacity = cmp.Or(settings.GetCapacity(), claims.GetCapacity(), defaultCapacity)
	n.Mode = claims.GetMode()
	if settings.GetActivated() && n.Mode == v1.AgentMode_AGENT_MODE_OBSERVE {
		n.Mode = v1.AgentMode_AGENT_MODE_ACT
	}
	n.NeedsPool = n.GetNeedsPool() && node.Observes(n)
	n.Labels = nil
	if size := len(claims.GetLabels()) + len(settings.GetLabels()); size > 0 {
		n.Labels = make(map[string]string, size)
		maps.Copy(n.Labels, claims.GetLabels())
		maps.Copy(n.Labels, settings.GetLabels())
	}
}

// markUp marks a node as up. If it was down, its old reports are no longer
// reliable, because the host may have restarted. Services that served count as
// starting until the agent reports again.
func (d *draft) markUp(n *v1.Node) {
	if n.GetState() == v1.NodeState_NODE_STATE_UP {
		return
	}
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
		n.Reports = effect.MarkStarting(n.GetReports(), func(string) bool { return true }, d.now())
		if !maintenance.Granted(maintenance.Find(d.maintenance, n.GetId())) { // a planned reboot does not make a node unstable
			effect.Returned(n, d.now())
		}
	}
	n.State, n.StateChangeTime, n.MissedHeartbeats = v1.NodeState_NODE_STATE_UP, d.env.GetTime(), false
}

// removeNode deletes a node's record. Its agent is refused from now on, but the
// services on the host continue to run.
func (d *draft) removeNode(before *v1.Node, c *storev1.RemoveNode) *storev1.Result {
	if c.GetDrained() {
		if why := cmp.Or(node.LocalMailboxes(before), node.NotEmpty(before)); why != nil {
			return &storev1.Result{Refusal: &storev1.Refusal{Code: codeFailedPrecondition, Reason: why}}
		}
	} else if !c.GetForce() {
		if before.GetState() != v1.NodeState_NODE_STATE_DOWN {
			return refused(codeFailedPrecondition, reasons.NodeInUse, "node", c.GetId(), "down", "no")
		}
		if n := len(before.GetAssignments()); n > 0 {
			return refused(codeFailedPrecondition, reasons.NodeInUse, "node", c.GetId(), "assignments", reasons.Number(n))
		}
	}
	d.nodes.drop(c.GetId())
	d.nodeCount--
	d.unconfirmed -= oneIf(before.GetUnconfirmed())
	d.retire(before)
	d.revoke(partyAgent + c.GetId())
	d.trackReady(before, nil)
	for _, a := range before.GetAssignments() {
		d.emit(&v1.Event{Kind: EventAssignmentRemoved, Node: c.GetId(), Service: a.GetService(), Pool: a.GetPool(), Before: assignmentState(a)})
	}
	d.emit(&v1.Event{
		Kind: EventNodeRemoved, Node: c.GetId(), Before: enum.Word(before.GetState()),
		Message: reasons.OfEvent(EventNodeRemoved, "region", before.GetRegion(), "zone", before.GetZone()),
	})
	d.notePlanning(before, nil)
	d.keepNames(before, nil)
	return &storev1.Result{Generation: before.GetGeneration(), Changed: true}
}

// retire refuses the current agent of a node from now on.
func (d *draft) retire(n *v1.Node) {
	d.removed.put(&storev1.RemovedNode{Id: n.GetId(), Instance: n.GetInstance(), Index: d.index, RemoveTime: d.env.GetTime()})
}

// retired reports whether an operator replaced the agent of a node, and no new
// agent has registered yet.
func (d *draft) retired(n *v1.Node) bool {
	return d.removed.get(removedKeyOf(n.GetId(), n.GetInstance())) != nil
}
