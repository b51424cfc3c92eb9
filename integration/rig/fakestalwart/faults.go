package fakestalwart

import (
	"errors"
	"os"
	"strings"
	"time"
)

// Fault is a way in which a process loses a store.
type Fault string

// Faults. Each is a file in the store's folder, with -NODE after it for one node.
const (
	// DatabaseRefuses means that the database refuses connections.
	DatabaseRefuses Fault = "away"
	// DatabaseSilent means that packets to the database are dropped.
	DatabaseSilent Fault = "silent"
	// RedisLost means that the in-memory store refuses connections.
	RedisLost Fault = "no-redis"
	// DatabaseReadOnly means that the database refuses writes.
	DatabaseReadOnly Fault = "read-only"
	// RedisFull means that the in-memory store refuses writes.
	RedisFull Fault = "redis-full"
	// OutOfMemory means that the process has used up its budget of memory, and refuses JMAP calls.
	OutOfMemory Fault = "no-memory"
	// RenamedListeners stands for a future version, which has another name for a property of listeners.
	RenamedListeners Fault = "renamed"
)

// SetFault begins or ends a fault for the process with this host name.
// An empty node means all processes.
func (s *Store) SetFault(f Fault, node string, on bool) error {
	name := s.path(strings.TrimSuffix(string(f)+"-"+node, "-"))
	if on {
		return os.WriteFile(name, nil, 0o644)
	}
	if err := os.Remove(name); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (p *Process) has(f Fault) bool {
	return p.Store.exists(string(f)) || p.Store.exists(string(f)+"-"+p.node)
}

// away reports whether the database refuses the process. It waits while the database is silent.
func (p *Process) away() bool {
	p.waitOut(DatabaseSilent)
	return p.has(DatabaseRefuses) || p.has(DatabaseSilent)
}

// takesNoWrites reports whether a write to the database fails.
func (p *Process) takesNoWrites() bool { return p.away() || p.has(DatabaseReadOnly) }

// writesToRedis reports whether a write to the in-memory store succeeds.
func (p *Process) writesToRedis() bool { return !p.has(RedisLost) && !p.has(RedisFull) }

// waitOut returns when a fault or the process has ended.
func (p *Process) waitOut(f Fault) {
	for p.has(f) && p.alive != nil && p.alive.Err() == nil {
		time.Sleep(50 * time.Millisecond)
	}
}
