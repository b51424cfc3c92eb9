package raftnode

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Memory connects the members of one process in memory, for tests with virtual time. That time stops while a
// goroutine waits for a real socket. The members still run the real Raft. Memory is safe for concurrent use.
type Memory struct {
	// Wrap can delay or lose the messages of each port. It may be nil. Set it before the first member runs.
	Wrap func(*raft.InmemTransport) raft.Transport

	mu    sync.Mutex
	ports map[raft.ServerAddress]*raft.InmemTransport
	cut   map[[2]raft.ServerAddress]bool
}

// NewMemory returns a network without members.
func NewMemory() *Memory {
	return &Memory{ports: map[raft.ServerAddress]*raft.InmemTransport{}, cut: map[[2]raft.ServerAddress]bool{}}
}

// attach creates a member's port, and replaces its old one.
func (m *Memory) attach(address string) raft.Transport {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, port := raft.NewInmemTransport(raft.ServerAddress(address))
	m.ports[raft.ServerAddress(address)] = port
	m.wire()
	if m.Wrap != nil {
		return m.Wrap(port)
	}
	return port
}

// Cut blocks all messages between two raft addresses, or allows them again.
func (m *Memory) Cut(a, b string, cut bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cut[[2]raft.ServerAddress{raft.ServerAddress(a), raft.ServerAddress(b)}] = cut
	m.cut[[2]raft.ServerAddress{raft.ServerAddress(b), raft.ServerAddress(a)}] = cut
	m.wire()
}

// Drop removes the port of a member that has died.
func (m *Memory) Drop(address string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.ports, raft.ServerAddress(address))
	for _, port := range m.ports {
		port.Disconnect(raft.ServerAddress(address))
	}
}

func (m *Memory) wire() {
	for a, from := range m.ports {
		for b, to := range m.ports {
			if a == b || m.cut[[2]raft.ServerAddress{a, b}] {
				from.Disconnect(b)
			} else {
				from.Connect(b, to)
			}
		}
	}
}
