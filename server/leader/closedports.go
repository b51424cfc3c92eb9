package leader

import (
	"maps"
	"slices"

	"roster/fsm"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
)

// withClosedPorts adds the services that ended with their agent to the changes of the nodes'
// states. It adds none if the loss of all nodes that are not up would begin safe mode. That is
// decided when they are down, and nothing may move before.
func (l *Loop) withClosedPorts(state *fsm.State, changes []*storev1.NodeStateChange, closed []*peerv1.ClosedPorts) []*storev1.NodeStateChange {
	if len(closed) == 0 || state.SafeMode() != nil {
		return changes
	}
	states, away := map[string]v1.NodeState{}, map[string]bool{}
	for _, n := range state.Nodes() {
		states[n.GetId()] = n.GetState()
	}
	for _, c := range changes {
		states[c.GetId()] = c.GetState()
	}
	var ifDown []*storev1.NodeStateChange
	for id, s := range states {
		if away[id] = s != v1.NodeState_NODE_STATE_UP; away[id] {
			ifDown = append(ifDown, &storev1.NodeStateChange{Id: id, State: v1.NodeState_NODE_STATE_DOWN})
		}
	}
	if l.safeModeChange(state, away, ifDown, l.cfg.Now()) != nil {
		return changes
	}
	for _, c := range closed {
		n := state.Node(c.GetNode())
		if states[c.GetNode()] != v1.NodeState_NODE_STATE_SUSPECT || n.GetInstance() != c.GetInstance() || n.GetProcess() != c.GetProcess() {
			continue
		}
		changes = slices.DeleteFunc(changes, func(o *storev1.NodeStateChange) bool { return o.GetId() == n.GetId() })
		changes = append(changes, &storev1.NodeStateChange{
			Id: n.GetId(), Instance: n.GetInstance(), State: v1.NodeState_NODE_STATE_SUSPECT, Reason: reasons.New(reasons.SessionBroke),
			ClosedServices: c.GetServices(),
		})
	}
	return changes
}

// RecordClosedPorts records that the ports of services refuse a member.
func (l *Liveness) RecordClosedPorts(c *peerv1.ClosedPorts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed[c.GetNode()] = c
	channel.Offer(l.urgent, struct{}{})
}

// Urgent returns a channel that gets an element when TakeClosedPorts may have a result.
func (l *Liveness) Urgent() <-chan struct{} { return l.urgent }

// TakeClosedPorts returns and forgets what RecordClosedPorts got, sorted by node. It leaves out
// the agents that have a session with any member.
func (l *Liveness) TakeClosedPorts() (all []*peerv1.ClosedPorts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(l.closed)) {
		if v := l.node(id).agent(l.closed[id].GetInstance()); v != nil && len(v.sources) == 0 {
			all = append(all, l.closed[id])
		}
	}
	clear(l.closed)
	return all
}
