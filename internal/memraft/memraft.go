// Package memraft connects the Raft transports of one process in memory. Tests with virtual time
// use it, since that time stops while a goroutine waits for a real socket. It must not know what
// the members send.
package memraft

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Net is a network. It is safe for concurrent use.
type Net struct {
	wrap func(*raft.InmemTransport) raft.Transport

	mu    sync.Mutex
	ports map[raft.ServerAddress]*raft.InmemTransport
	cut   map[[2]raft.ServerAddress]bool
}

// New returns a network without members. wrap may be nil. Otherwise it can delay or lose the
// messages of each port.
func New(wrap func(*raft.InmemTransport) raft.Transport) *Net {
	return &Net{wrap: wrap, ports: map[raft.ServerAddress]*raft.InmemTransport{}, cut: map[[2]raft.ServerAddress]bool{}}
}

// Attach creates a member's port, and replaces its old one.
func (n *Net) Attach(address string) raft.Transport {
	n.mu.Lock()
	defer n.mu.Unlock()
	_, port := raft.NewInmemTransport(raft.ServerAddress(address))
	n.ports[raft.ServerAddress(address)] = port
	n.wire()
	if n.wrap != nil {
		return n.wrap(port)
	}
	return port
}

// Cut blocks all messages between two raft addresses, or allows them again.
func (n *Net) Cut(a, b string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[[2]raft.ServerAddress{raft.ServerAddress(a), raft.ServerAddress(b)}] = cut
	n.cut[[2]raft.ServerAddress{raft.ServerAddress(b), raft.ServerAddress(a)}] = cut
	n.wire()
}

// Drop removes the port of a member that has died.
func (n *Net) Drop(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.ports, raft.ServerAddress(address))
	for _, port := range n.ports {
		port.Disconnect(raft.ServerAddress(address))
	}
}

func (n *Net) wire() {
	for a, from := range n.ports {
		for b, to := range n.ports {
			if a == b || n.cut[[2]raft.ServerAddress{a, b}] {
				from.Disconnect(b)
			} else {
				from.Connect(b, to)
			}
		}
	}
}
