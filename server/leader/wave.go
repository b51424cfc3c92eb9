package leader

import (
	"slices"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/fsm/rollout"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// nodesPerCommand is the most nodes whose moves share a command. Members send the sets of one
// entry while they apply the next. Any part of a wave is safe, and Apply checks each command.
const nodesPerCommand = 250

// wave returns the commands for the moves of a step. They may be written in any order.
func wave(state *fsm.State, step rollout.Step) (commands []*storev1.MoveAssignments) {
	var nodes []*storev1.NodeMoves
	byID := map[string]*storev1.NodeMoves{}
	for _, m := range step.Moves {
		n := byID[m.GetNode()]
		if n == nil {
			n = &storev1.NodeMoves{Basis: basis(state.Node(m.GetNode()))}
			byID[m.GetNode()], nodes = n, append(nodes, n)
		}
		n.Moves = append(n.Moves, m)
	}
	for len(nodes) > 0 || len(commands) == 0 {
		size := min(len(nodes), nodesPerCommand)
		command := &storev1.MoveAssignments{TopologyRevision: state.Topology().GetRevision(), AllowBelowFloor: step.BelowFloor, Nodes: nodes[:size]}
		if len(step.Parts) > 0 || partsDiffer(state, step.Parts) {
			command.Parts, command.WithParts = step.Parts, true
		}
		command.Counted = counted(state, command.GetNodes(), byID)
		commands, nodes = append(commands, command), nodes[size:]
	}
	return commands
}

// counted returns the other nodes that some moves rely on: those that count for the floor of a
// service that the moves end or restart. It leaves out all nodes of the wave.
func counted(state *fsm.State, moves []*storev1.NodeMoves, ofWave map[string]*storev1.NodeMoves) (all []*storev1.NodeBasis) {
	lowered := map[string]bool{}
	for _, part := range moves {
		n := state.Node(part.GetBasis().GetNode())
		for _, m := range part.GetMoves() {
			for _, service := range effect.Losses(n, m.GetService(), m.GetAction()) {
				lowered[service] = true
			}
		}
	}
	if len(lowered) == 0 {
		return nil
	}
	for _, n := range state.Nodes() {
		ready := func(a *v1.Assignment) bool { return lowered[a.GetService()] && node.CountsForFloor(n, a.GetService()) }
		if ofWave[n.GetId()] == nil && slices.ContainsFunc(n.GetAssignments(), ready) {
			all = append(all, basis(n))
		}
	}
	return all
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
