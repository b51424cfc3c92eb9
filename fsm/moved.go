package fsm

import (
	"cmp"

	"roster/fsm/effect"
	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// at returns the time, the topology and the revision for the moves of the
// current command.
func (d *draft) at() effect.At {
	return effect.At{Now: d.now(), Topology: d.effective, Revision: d.revision(), Kept: func(revision uint64) *v1.Topology {
		if old := d.topologies.get(ordered(revision)); old != nil {
			return topology.Effective(old.GetTopology())
		}
		return nil
	}}
}

// moveNode applies the moves of one node, and reports whether its set changed.
func (d *draft) moveNode(before *v1.Node, moves []*v1.Move) bool {
	after, moved := effect.Moves(before, moves, d.at())
	if len(moved) == 0 {
		return false
	}
	for _, m := range moved {
		d.emitMove(m.Before, m.After, m.Move)
	}
	d.putNode(before, after)
	return true
}

func (d *draft) emitMove(have, next *v1.Assignment, m *v1.Move) {
	e := &v1.Event{Node: m.GetNode(), Service: m.GetService(), Pool: m.GetPool(), Revision: d.revision(), Reason: m.GetReason(), Before: heldAs(have)}
	e.Pool = cmp.Or(e.Pool, have.GetPool())
	switch m.GetAction() {
	case v1.Action_ACTION_START, v1.Action_ACTION_CHANGE_POOL:
		switch {
		case have == nil && next.GetStandIn():
			e.Kind, e.Pool = EventAssignmentStandIn, next.GetPool()
		case have == nil:
			e.Kind = EventAssignmentStart
		case next.GetStandIn():
			e.Kind, e.Message = EventAssignmentPool, reasons.OfEvent(EventAssignmentPool, "stand_in", reasons.Flag(true), "pool", next.GetPool())
		default:
			e.Kind = EventAssignmentPool
		}
	case v1.Action_ACTION_DRAIN:
		e.Kind = EventAssignmentDrain
	case v1.Action_ACTION_STOP:
		if have.GetStandIn() {
			e.Kind, e.Pool = EventAssignmentReturned, have.GetPool()
			break
		}
		e.Kind = EventAssignmentStop
	case v1.Action_ACTION_UNDRAIN:
		e.Kind = EventAssignmentUndrain
	}
	d.emit(e)
}
