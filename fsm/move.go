package fsm

import (
	"cmp"

	"roster/fsm/effect"
	"roster/fsm/freeze"
	"roster/fsm/topology"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// forbidden returns the reason why a move is not allowed now, or nil. A freeze,
// the host's configuration or the state of the agent can forbid it. This applies
// to all moves, even to repairs.
func (d *draft) forbidden(n *v1.Node, m *v1.Move) *v1.Reason {
	if d.frozen == nil {
		d.frozen = append([]*v1.Freeze{}, d.freezes.list()...) // not nil, also without freezes
	}
	return freeze.ForbiddenUnder(d.rules(), d.frozen, n, m, d.now())
}

// impossible returns the reason why a move is impossible in the node's current
// state, or nil. It does not check floors.
func (d *draft) impossible(n *v1.Node, m *v1.Move) *v1.Reason {
	have := node.Assignment(n, m.GetService())
	why := func(code string) *v1.Reason {
		return reasons.New(code, "node", n.GetId(), "service", m.GetService(), "pool", clip(m.GetPool()), "revision", reasons.Number(d.revision()))
	}
	switch {
	case m.GetNode() != "" && m.GetNode() != n.GetId():
		return reasons.New(reasons.MoveOfOtherNode, "node", clip(m.GetNode()))
	case have == nil && m.GetAction() != v1.Action_ACTION_START:
		return why(reasons.NotAssigned)
	}
	switch m.GetAction() {
	case v1.Action_ACTION_START:
		switch closed := node.OperatorOrStateBlock(n); {
		case !d.poolServes(m.GetPool(), m.GetService()):
			return why(reasons.PoolWithoutService)
		case have != nil && have.GetWanted() == v1.Wanted_WANTED_SERVING && have.GetStandIn() != m.GetStandIn():
			return why(reasons.ServesAlready)
		case have != nil:
			return nil
		case closed != node.NoBlock:
			return closed.Reason(n)
		case node.Claim(n, m.GetService()) == nil:
			return why(reasons.NodeCannotRun)
		}
		return nil
	case v1.Action_ACTION_CHANGE_POOL:
		switch {
		case m.GetStandIn() && (m.GetPool() == "" || m.GetPool() == have.GetPool()):
			// The move removes a slot. The pool may no longer exist.
		case !d.poolServes(m.GetPool(), m.GetService()):
			return why(reasons.PoolWithoutService)
		}
		if have.GetWanted() != v1.Wanted_WANTED_SERVING {
			return why(reasons.DoesNotServe)
		}
		return nil
	case v1.Action_ACTION_STOP:
		if node.CountsForFloor(n, m.GetService()) {
			return why(reasons.ReadySoDrain)
		}
		return nil
	case v1.Action_ACTION_DRAIN, v1.Action_ACTION_UNDRAIN:
		return nil
	}
	return reasons.New(reasons.UnknownValue, "value", reasons.Number(m.GetAction()))
}

// moveNode applies the moves of one node, and reports whether its set changed.
func (d *draft) moveNode(before *v1.Node, moves []*v1.Move) bool {
	after, moved := effect.Moves(before, moves, d.at())
	if len(moved) == 0 {
		return false
	}
	for _, m := range moved {
		if m.Before == nil {
			m.After.ChangeTime = d.env.GetTime() // the same value, but the whole wave shares it
			d.noteStart(after, m.After)
		}
		d.emitMove(m.Before, m.After, m.Move)
	}
	d.putNode(before, after)
	return true
}

// at returns the time, the topology and the revision for the moves of the
// current command.
func (d *draft) at() effect.At {
	return effect.At{Schema: d.rules(), Now: d.now(), Topology: d.effective, Revision: d.revision(), AwaitedZone: d.awaitedZone(), Kept: func(revision uint64) *v1.Topology {
		if old := d.topologies.get(numberKey(revision)); old != nil {
			return topology.EffectiveOf(old)
		}
		return nil
	}}
}

func (d *draft) emitMove(have, next *v1.Assignment, m *v1.Move) {
	e := &v1.Event{Node: m.GetNode(), Service: m.GetService(), Pool: m.GetPool(), Revision: d.revision(), Reason: m.GetReason(), Before: assignmentState(have)}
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
