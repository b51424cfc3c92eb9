package fsm

import (
	"cmp"
	"slices"

	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// activateNode lets an agent start and stop services, or sets it back to
// observe mode. The assignments stay the same. They already match what the node
// serves, so an agent that becomes active changes nothing at first.
func (d *draft) activateNode(before *v1.Node, c *storev1.ActivateNode) *storev1.Result {
	if node.Observes(before) == c.GetObserve() {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	if c.GetObserve() && before.GetClaims().GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE {
		return refused(codeFailedPrecondition, reasons.Acts, "node", c.GetId())
	}
	settings := copySettings(before.GetSettings())
	settings.Activated = !c.GetObserve()
	after := node.Copy(before)
	after.Settings = settings
	takeEffect(after)
	// The agent receives its mode together with its assignment set. The higher generation
	// makes the agent accept the set as new.
	after.Generation++
	event := &v1.Event{Kind: EventNodeActivated, Node: c.GetId()}
	if c.GetObserve() {
		event.Kind = EventNodeObserving
	}
	d.emit(event)
	return d.putNode(before, after)
}

// mirror makes the assignments of a node in observe mode equal to its agent's
// reports. It adds services that run, and removes services that no longer
// run. So the node counts for floors by the same rule as all other nodes.
func (d *draft) mirror(n *v1.Node) {
	var kept []*v1.Assignment
	for _, a := range n.GetAssignments() {
		switch node.Report(n, a.GetService()).GetState() {
		case v1.ServiceState_SERVICE_STATE_UNSPECIFIED, v1.ServiceState_SERVICE_STATE_STOPPED, v1.ServiceState_SERVICE_STATE_DRAINED:
			d.emitMirrored(n, a, EventAssignmentStop)
			continue
		}
		if a.GetWanted() != v1.Wanted_WANTED_SERVING && d.belongsInSet(node.Report(n, a.GetService())) {
			a = d.servingAssignment(n, a.GetService(), a.GetPool(), a.GetReason())
			d.emitMirrored(n, a, EventAssignmentUndrain)
		}
		kept = append(kept, a)
	}
	for _, r := range n.GetReports() {
		if d.belongsInSet(r) && node.Assignment(n, r.GetService()) == nil {
			kept = append(kept, d.servingAssignment(n, r.GetService(), "", reasons.New(reasons.ServedAlready)))
		}
	}
	// Put the services into a pool that is named after them.
	// Services that already have a slot in another pool stay there. A node that needs a pool
	// gets it only by a move.
	old, now := poolNameOf(n.GetAssignments()), poolNameOf(kept)
	for i, a := range kept {
		if !n.GetNeedsPool() && a.GetPool() != now && (a.GetPool() == "" || a.GetPool() == old) {
			kept[i] = node.CopyAssignment(a)
			kept[i].Pool = now
		}
		if node.Assignment(n, a.GetService()) == nil {
			d.emitMirrored(n, kept[i], EventAssignmentStart)
		}
	}
	if slices.Equal(kept, n.GetAssignments()) {
		return
	}
	slices.SortFunc(kept, func(a, b *v1.Assignment) int { return cmp.Compare(a.GetService(), b.GetService()) })
	n.Assignments = kept
	n.Generation++
}

// belongsInSet reports whether a set that follows an agent's reports must let a service serve.
// Otherwise the agent would stop it.
func (d *draft) belongsInSet(r *v1.ServiceReport) bool {
	if d.since(schema.Fourth) {
		return node.Exists(r)
	}
	return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING
}

func poolNameOf(set []*v1.Assignment) string {
	services := slice.Map(set, (*v1.Assignment).GetService)
	return topology.PoolName(services)
}

// servingAssignment returns an assignment for a service that already serves.
func (d *draft) servingAssignment(n *v1.Node, service, pool string, reason *v1.Reason) *v1.Assignment {
	return &v1.Assignment{
		Service: service, Node: n.GetId(), Wanted: v1.Wanted_WANTED_SERVING, Pool: pool, Reason: reason,
		ChangeTime: d.env.GetTime(), Revision: d.revision(),
	}
}

// emitMirrored emits the event for an assignment that was changed to match the agent's
// reports. n must still have its old assignments.
func (d *draft) emitMirrored(n *v1.Node, a *v1.Assignment, kind string) {
	d.emit(&v1.Event{
		Kind: kind, Node: n.GetId(), Service: a.GetService(), Pool: a.GetPool(), Revision: d.revision(),
		Reason: a.GetReason(), Before: assignmentState(node.Assignment(n, a.GetService())),
	})
}
