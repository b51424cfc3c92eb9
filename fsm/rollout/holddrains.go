package rollout

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// objection returns why the drain of a service that has clients must not follow the earlier moves, or nil.
type objection func(m *v1.Move, leaving *v1.Node, earlier []*v1.Move) *v1.Reason

// holdDrains takes some drains out of a wave, and reports whether it took any.
func (s *Step) holdDrains(view View, against objection) bool {
	var moves []*v1.Move
	var why *v1.Reason
	for _, m := range s.Moves {
		if held := heldDrain(m, view, moves, against); held != nil {
			why = held
			continue
		}
		moves = append(moves, m)
	}
	if why != nil {
		s.Moves, s.Waiting = moves, slices.Insert(s.Waiting, 0, why)
	}
	return why != nil
}

func heldDrain(m *v1.Move, view View, earlier []*v1.Move, against objection) *v1.Reason {
	if m.GetAction() != v1.Action_ACTION_DRAIN {
		return nil
	}
	n := slice.Find(view.Nodes, (*v1.Node).GetId, m.GetNode())
	if !hasClients(n, m.GetService()) {
		return nil
	}
	return against(m, n, earlier)
}

func hasClients(n *v1.Node, service string) bool {
	return health.Working(n, service) && !node.Claim(n, service).GetTask()
}

// replacements returns the nodes that can take the clients of a service from a node, after some moves.
func replacements(leaving *v1.Node, service string, moves []*v1.Move, nodes []*v1.Node) []*v1.Node {
	return slice.Filter(nodes, func(n *v1.Node) bool {
		isPeer := n != leaving && health.Working(n, service) && health.GroupOf(n, service) == health.GroupOf(leaving, service)
		return isPeer && !drainsIn(moves, n, service)
	})
}

func drainsIn(moves []*v1.Move, n *v1.Node, service string) bool {
	return slices.ContainsFunc(moves, func(m *v1.Move) bool {
		return m.GetAction() == v1.Action_ACTION_DRAIN && m.GetNode() == n.GetId() && m.GetService() == service
	})
}
