package session

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// movesAge is how long queueMoves stand for newer states. Reading all nodes for each state would
// cost too much in a large cluster.
const movesAge = 500 * time.Millisecond

// queueMoves has the result of sourcesByTarget for one state.
type queueMoves struct {
	state   *fsm.State
	time    time.Time
	sources map[string][]*v1.QueueSource
}

// queueTarget returns what the agent of a node must know to reach the target of its queue, or nil.
func queueTarget(state *fsm.State, n *v1.Node) *v1.QueueHandover {
	m := node.RunningQueueMove(n)
	if m.GetToDaemon() == "" {
		return nil
	}
	return node.Daemon(state.Node(m.GetTo()), m.GetToDaemon()).GetHandover()
}

// queueSources returns the nodes whose messages the agent of a node must take.
func (h *Hub) queueSources(state *fsm.State, node *v1.Node) []*v1.QueueSource {
	if !slices.ContainsFunc(node.GetDaemons(), func(d *v1.DaemonReport) bool { return d.GetHandover() != nil }) {
		return nil
	}
	moves := h.moves.Load()
	if moves == nil || moves.state != state && time.Since(moves.time) > movesAge {
		moves = &queueMoves{state, time.Now(), sourcesByTarget(state.Nodes())}
		h.moves.Store(moves)
	}
	return moves.sources[node.GetId()]
}

// sourcesByTarget returns the live nodes whose queues move to another agent, by the id of its node.
func sourcesByTarget(nodes []*v1.Node) map[string][]*v1.QueueSource {
	all := make(map[string][]*v1.QueueSource)
	for _, n := range nodes {
		if m := node.RunningQueueMove(n); m.GetToDaemon() != "" && node.Live(n) {
			key := node.Daemon(n, m.GetDaemon()).GetHandover().GetKey()
			all[m.GetTo()] = append(all[m.GetTo()], &v1.QueueSource{Node: n.GetId(), Key: key, ToDaemon: m.GetToDaemon(), Host: m.GetHost()})
		}
	}
	return all
}
