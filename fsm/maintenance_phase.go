package fsm

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The functions of this file change an entry of the copy that editMaintenance has made.

// enterPhase begins a phase, and makes the node's drain fit it.
func (d *draft) enterPhase(e *v1.MaintenanceNode, phase v1.MaintenancePhase) {
	if e.GetPhase() == maintenance.Pending && d.since(schema.Fifth) {
		d.notePools(e)
	}
	d.noteEndInPlace(e)
	e.Phase, e.ChangeTime = phase, d.env.GetTime()
	e.DeadlineTime, e.ReadyTime, e.Failure, e.Waiting = nil, nil, nil, nil
	switch phase {
	case maintenance.Draining:
		e.UndoCause = nil
		d.takeNode(e)
	case maintenance.Returning:
		d.takeNode(e)
	case maintenance.Working:
		e.BootId, e.Outcome = d.nodes.get(e.GetNode()).GetBootId(), v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_UNSPECIFIED
		e.NoReboot = false
		d.noteWork(e.GetNode())
		d.emitGrant(e)
	case maintenance.Baking:
		drain := d.nodes.get(e.GetNode()).GetSettings().GetDrain()
		d.releaseNode(e)
		d.freeSlots(e, drain)
	case maintenance.Done:
		d.emit(&v1.Event{Kind: EventMaintenanceNodeDone, Node: e.GetNode()})
	}
	settings, isAway := d.maintenance.GetSettings(), phase == maintenance.Draining || maintenance.Granted(e)
	d.instructAgent(e, agentOrders{
		stopDaemons: phase == maintenance.Working && settings.GetWork() == maintenance.Restart,
		keepQueue:   isAway && settings.GetQueue() == maintenance.KeepQueue,
	})
}

// emitGrant records who may run which program on a node.
func (d *draft) emitGrant(e *v1.MaintenanceNode) {
	m := d.maintenance
	event := &v1.Event{Kind: EventMaintenanceGranted, Node: e.GetNode()}
	switch {
	case maintenance.Undoes(e):
		event.Kind, event.Reason = EventMaintenanceUndo, e.GetUndoCause()
		event.Message = reasons.OfEvent(EventMaintenanceUndo, "actor", m.GetActor())
	case m.GetProgram() != "":
		event.Message = reasons.OfEvent(EventMaintenanceGranted, "actor", m.GetActor(), "program", m.GetProgram())
	}
	d.emit(event)
}

// failNode stops the maintenance, and leaves the node drained unless the work is in place. If the caller can undo
// its work, that comes first. An undo is a repair, so no rule holds its grant.
func (d *draft) failNode(e *v1.MaintenanceNode, why *v1.Reason) {
	mayBeChanged := e.GetPhase() >= maintenance.Working
	switch {
	case !maintenance.Undoes(e) && mayBeChanged && d.maintenance.GetSettings().GetUndo():
		e.UndoCause = why
		d.enterPhase(e, maintenance.Working)
		return
	case maintenance.Undoes(e) && why.GetCode() != reasons.WorkUndone:
		why = boundReason(reasons.With(reasons.New(reasons.UndoFailed, "node", e.GetNode()), why))
	}
	d.noteEndInPlace(e)
	e.Failure, e.DeadlineTime, e.ReadyTime, e.Waiting = why, nil, nil, nil
	d.maintenance.State = maintenance.Stopped
	d.emit(&v1.Event{Kind: EventMaintenanceStopped, Node: e.GetNode(), Reason: why})
	d.takeNode(e)
	d.instructAgent(e, agentOrders{})
}

// takeNode drains a node. It keeps an operator's drain, so that the node stays drained afterwards.
func (d *draft) takeNode(e *v1.MaintenanceNode) {
	m, n := d.maintenance, d.nodes.get(e.GetNode())
	if n == nil || node.Observes(n) || maintenance.InPlace(m) {
		return
	}
	drain := &v1.NodeDrain{CreateTime: d.env.GetTime(), Actor: m.GetActor(), Reason: m.GetReason(), Maintenance: m.GetId(), AllowStop: d.acceptsOutage(e.GetAllowStop())}
	if timeout := m.GetSettings().GetDrainTimeout(); timeout != nil {
		drain.DeadlineTime = timestamppb.New(d.now().Add(timeout.AsDuration()))
	}
	switch old := n.GetSettings().GetDrain(); {
	case old == nil:
		d.beginDrain(n, drain, reasons.New(reasons.ForMaintenance))
	case d.since(schema.Fourth) && !maintenance.OwnsDrain(n) && old.GetMaintenance() != m.GetId():
		d.beginDrain(n, addMaintenancesDrain(old, drain), reasons.New(reasons.ForMaintenance))
	}
}

// giveBack lets a node wait for its turn again. A failure stays, since it says why the maintenance has stopped.
func (d *draft) giveBack(e *v1.MaintenanceNode, why *v1.Reason) {
	failure := e.GetFailure()
	d.enterPhase(e, maintenance.Pending)
	e.Failure, e.Waiting = failure, why
	d.releaseNode(e)
}

// releaseNode cancels the drain that this maintenance or an earlier one has made. An operator's drain stays.
func (d *draft) releaseNode(e *v1.MaintenanceNode) {
	switch n := d.nodes.get(e.GetNode()); {
	case maintenance.InPlace(d.maintenance):
	case maintenance.OwnsDrain(n):
		d.undrainNode(n)
	case n.GetSettings().GetDrain().GetOutlastsMaintenance():
		after := node.Copy(n)
		after.Settings = withOperatorsDrainOnly(n.GetSettings())
		d.putNode(n, after)
	}
}

// agentOrders are what a maintenance asks of an agent beside the drain; see v1.AssignmentSet.
type agentOrders struct{ stopDaemons, keepQueue bool }

// instructAgent replaces the orders for the agent of a drained node.
func (d *draft) instructAgent(e *v1.MaintenanceNode, orders agentOrders) {
	before := d.nodes.get(e.GetNode())
	drain := before.GetSettings().GetDrain()
	if drain == nil || orders == (agentOrders{drain.GetStopDaemons(), drain.GetKeepQueue()}) {
		return
	}
	after := node.Copy(before)
	after.Settings = copySettings(before.GetSettings())
	after.Settings.Drain = proto.CloneOf(after.GetSettings().GetDrain())
	after.Settings.Drain.StopDaemons, after.Settings.Drain.KeepQueue = orders.stopDaemons, orders.keepQueue
	after.Generation++
	d.putNode(before, after)
}
