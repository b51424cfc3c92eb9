package raftnode

import (
	"github.com/hashicorp/raft"

	"roster/internal/memraft"
)

// Memory connects the members of one process in memory, for tests with virtual time. The members
// still run the real Raft. Memory is safe for concurrent use.
type Memory memraft.Net

// NewMemory returns a network without members.
func NewMemory() *Memory { return (*Memory)(memraft.New(nil)) }

func (m *Memory) attach(address string) raft.Transport { return (*memraft.Net)(m).Attach(address) }

// Cut blocks all messages between two raft addresses, or allows them again.
func (m *Memory) Cut(a, b string, cut bool) { (*memraft.Net)(m).Cut(a, b, cut) }

// Drop removes the port of a member that has died.
func (m *Memory) Drop(address string) { (*memraft.Net)(m).Drop(address) }
