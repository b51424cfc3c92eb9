package fsm

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// forbidden returns the reason why a move is not allowed now, or nil. A freeze,
// the host's configuration or the state of the agent can forbid it. This applies
// to all moves, even to repairs.
func (d *draft) forbidden(n *v1.Node, m *v1.Move) *v1.Reason {
	if d.frozen == nil {
		d.frozen = d.freezes.list()
	}
	return freeze.Forbidden(d.frozen, n, m, d.now())
}

// impossible returns the reason why a move is impossible in the node's current
// state, or nil. It does not check floors.
func (d *draft) impossible(n *v1.Node, m *v1.Move) *v1.Reason {
	have := record.Assignment(n, m.GetService())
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
		switch closed := eligible.OperatorOrStateBlocks(n); {
		case !d.poolServes(m.GetPool(), m.GetService()):
			return why(reasons.PoolWithoutService)
		case have != nil && have.GetWanted() == v1.Wanted_WANTED_SERVING && have.GetStandIn() != m.GetStandIn():
			return why(reasons.ServesAlready)
		case have != nil:
			return nil
		case closed != eligible.Yes:
			return eligible.Reason{Code: closed, Node: n}.Message()
		case record.Claim(n, m.GetService()) == nil:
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
		if record.Ready(n, m.GetService()) {
			return why(reasons.ReadySoDrain)
		}
		return nil
	case v1.Action_ACTION_DRAIN, v1.Action_ACTION_UNDRAIN:
		return nil
	}
	return reasons.New(reasons.UnknownValue, "value", reasons.Number(m.GetAction()))
}

func (d *draft) poolServes(pool, service string) bool {
	return slices.Contains(d.pool(pool).GetServices(), service)
}
