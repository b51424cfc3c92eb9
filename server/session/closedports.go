package session

import (
	"context"
	"maps"
	"slices"

	peerv1 "roster/proto/roster/peer/v1"
)

// PortWatcher finds the services that ended together with their agent. Its methods must not block.
type PortWatcher interface {
	// Heard is called after each heartbeat that could be recorded. session is the
	// context of the agent's stream.
	Heard(session context.Context, node string)
	// Ended is called when a session ends. back reports whether the node has a new one here.
	Ended(session context.Context, node string, back func() bool)
	// Closed returns a channel that gets what the leader must be told.
	Closed() <-chan *peerv1.ClosedPorts
}

// noPorts is the PortWatcher that finds nothing.
type noPorts struct{}

func (noPorts) Heard(context.Context, string)              {}
func (noPorts) Ended(context.Context, string, func() bool) {}
func (noPorts) Closed() <-chan *peerv1.ClosedPorts         { return nil }

// hasSession reports whether a node's agent has a session with this member.
func (h *Hub) hasSession(node string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sessions[node] != nil
}

// RecordClosedPorts records that the ports of services refuse a member.
func (l *Liveness) RecordClosedPorts(c *peerv1.ClosedPorts) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed[c.GetNode()] = c
	select {
	case l.urgent <- struct{}{}:
	default:
	}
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
