package session

import (
	"context"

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
