package raftnode

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"roster/fsm"
)

// replayResult describes what replay found in a member's snapshot and log.
type replayResult struct {
	// snapshot is the index of the snapshot that was read. Zero: there was none.
	snapshot    uint64
	index, term uint64
	// group is the newest Raft configuration.
	group raft.Configuration
	// latest is the latest timestamp in the snapshot and the entries.
	latest time.Time
}

// replay applies the files of a stopped member to a machine. It treats every entry as
// committed.
func replay(machine *fsm.Machine, log raft.LogStore, snapshots raft.SnapshotStore) (replayResult, error) {
	found, err := replaySnapshot(machine, snapshots)
	if err != nil {
		return found, err
	}
	last, err := log.LastIndex()
	if err != nil {
		return found, fmt.Errorf("find the last entry: %w", err)
	}
	for index := found.snapshot + 1; index <= last; index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return found, fmt.Errorf("read entry %d: %w", index, err)
		}
		switch entry.Type {
		case raft.LogCommand:
			if _, err := machine.Apply(entry.Index, entry.Data); err != nil {
				return found, err
			}
			if t, ok := timeOfEntry(entry.Data); ok && t.After(found.latest) {
				found.latest = t
			}
		case raft.LogConfiguration:
			found.group = raft.DecodeConfiguration(entry.Data)
		}
		found.index, found.term = entry.Index, entry.Term
	}
	return found, nil
}

// replaySnapshot restores the newest snapshot that is not damaged, as raft does.
func replaySnapshot(machine *fsm.Machine, snapshots raft.SnapshotStore) (found replayResult, err error) {
	kept, err := snapshots.List()
	if err != nil {
		return found, fmt.Errorf("list snapshots: %w", err)
	}
	var faults []error
	for _, one := range kept {
		_, source, err := snapshots.Open(one.ID)
		if err == nil {
			err = errors.Join(machine.Restore(source), source.Close())
		}
		if err == nil {
			return replayResult{
				snapshot: one.Index, index: one.Index, term: one.Term, group: one.Configuration, latest: machine.State().Time(),
			}, nil
		}
		faults = append(faults, fmt.Errorf("snapshot %s: %w", one.ID, err))
	}
	return found, errors.Join(faults...)
}

// amendedLog is a log with more entries at its end. They are not in the log on the disk.
// Only the next snapshot contains their effect.
type amendedLog struct {
	raft.LogStore
	// after is the index before the first of the entries.
	after, term uint64
	entries     [][]byte
}

// LastIndex implements raft.LogStore.
func (l *amendedLog) LastIndex() (uint64, error) { return l.after + uint64(len(l.entries)), nil }

// GetLog implements raft.LogStore.
func (l *amendedLog) GetLog(index uint64, entry *raft.Log) error {
	if index > l.after && index-l.after <= uint64(len(l.entries)) {
		*entry = raft.Log{Index: index, Term: l.term, Type: raft.LogCommand, Data: l.entries[index-l.after-1]}
		return nil
	}
	return l.LogStore.GetLog(index, entry)
}
