package leader

import (
	"slices"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/fsm/record"
	"roster/fsm/rollout"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// wave returns the command for the moves of a step. The command names all nodes that
// the moves rely on. These are the nodes that change, and the nodes that count for the
// floor of a service that the moves end or restart.
func wave(state *fsm.State, step rollout.Step) *storev1.MoveAssignments {
	command := &storev1.MoveAssignments{TopologyRevision: state.Topology().GetRevision(), AllowBelowFloor: step.BelowFloor}
	if len(step.Parts) > 0 || partsDiffer(state, step.Parts) {
		command.Parts, command.WithParts = step.Parts, true
	}
	at := map[string]int{}
	lowered := map[string]bool{}
	for _, m := range step.Moves {
		node := state.Node(m.GetNode())
		i, ok := at[m.GetNode()]
		if !ok {
			i = len(command.Nodes)
			at[m.GetNode()] = i
			command.Nodes = append(command.Nodes, &storev1.NodeMoves{Basis: basis(node)})
		}
		command.Nodes[i].Moves = append(command.Nodes[i].Moves, m)
		for _, service := range effect.Losses(node, m.GetService(), m.GetAction()) {
			lowered[service] = true
		}
	}
	if len(lowered) == 0 {
		return command
	}
	for _, n := range state.Nodes() {
		if _, moved := at[n.GetId()]; !moved && readyForAny(n, lowered) {
			command.Counted = append(command.Counted, basis(n))
		}
	}
	return command
}

// readyForAny reports whether a node is ready for one of the services.
func readyForAny(n *v1.Node, services map[string]bool) bool {
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return services[a.GetService()] && record.Ready(n, a.GetService())
	})
}

func basis(n *v1.Node) *storev1.NodeBasis {
	return &storev1.NodeBasis{Node: n.GetId(), Generation: n.GetGeneration(), State: n.GetState()}
}

// partsDiffer reports whether the floors for parts of the cluster, such as zones, differ
// between asked and the state. If so, a wave must store the new floors, even if it has
// no moves.
func partsDiffer(state *fsm.State, asked []*storev1.FloorInForce) bool {
	return len(floor.PartsOf(state.Floors())) != len(asked) || slices.ContainsFunc(asked, func(p *storev1.FloorInForce) bool {
		return state.Floors()[floor.KeyOf(p)].GetTarget() != p.GetTarget()
	})
}
