package raftnode

import (
	"sync"

	"github.com/hashicorp/raft"
)

const (
	// recentEntries and recentBytes bound the newest entries that are kept in memory, for
	// followers and for the state machine. One entry can have several megabytes, so a
	// bound on the number alone is not enough.
	recentEntries = 4096
	recentBytes   = 16 << 20
)

// logCache is a raft.LogStore that also keeps the newest entries in memory.
type logCache struct {
	raft.LogStore

	mu sync.RWMutex
	// entries have consecutive indexes.
	entries []*raft.Log
	bytes   int
}

// StoreLogs implements raft.LogStore.
func (r *logCache) StoreLogs(logs []*raft.Log) error {
	if err := r.LogStore.StoreLogs(logs); err != nil {
		return err // the entries in memory are still the stored ones
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, log := range logs {
		if n := len(r.entries); n > 0 && r.entries[n-1].Index+1 != log.Index {
			r.entries, r.bytes = nil, 0
		}
		r.entries = append(r.entries, log)
		r.bytes += len(log.Data)
	}
	for len(r.entries) > recentEntries || r.bytes > recentBytes {
		r.bytes -= len(r.entries[0].Data)
		r.entries[0], r.entries = nil, r.entries[1:]
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (r *logCache) StoreLog(log *raft.Log) error { return r.StoreLogs([]*raft.Log{log}) }

// GetLog implements raft.LogStore.
func (r *logCache) GetLog(index uint64, log *raft.Log) error {
	if found := r.find(index); found != nil {
		*log = *found
		return nil
	}
	return r.LogStore.GetLog(index, log)
}

func (r *logCache) find(index uint64) *raft.Log {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if len(r.entries) == 0 || index < r.entries[0].Index || index-r.entries[0].Index >= uint64(len(r.entries)) {
		return nil
	}
	return r.entries[index-r.entries[0].Index]
}

// DeleteRange implements raft.LogStore.
func (r *logCache) DeleteRange(first, last uint64) error {
	r.mu.Lock()
	r.entries, r.bytes = nil, 0
	r.mu.Unlock()
	return r.LogStore.DeleteRange(first, last)
}
