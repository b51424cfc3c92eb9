package raftnode

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// compactCheck is how often the size of the log is checked.
const compactCheck = time.Second

// compact takes a snapshot whenever the log grew by LogBytes, until ctx ends. Raft
// itself counts only entries, and one entry can have several megabytes.
func (n *Node) compact(ctx context.Context) error {
	return every(ctx, compactCheck, func() error {
		if n.store.written.Load() < n.cfg.LogBytes {
			return nil
		}
		n.store.written.Store(0)
		if err := n.shorten(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			n.cfg.Logger.Warn("cannot compact the log; retrying", "error", err)
			n.store.written.Store(n.cfg.LogBytes)
		}
		return nil
	})
}

// shorten takes a snapshot and keeps only as many entries as fit into LogBytes.
func (n *Node) shorten() error {
	usual := n.cfg.SnapshotThreshold
	short := max(1, min(usual, n.entriesWithin(n.cfg.LogBytes)))
	n.configure(func(conf *raft.Config) { conf.TrailingLogs = short })
	defer n.configure(func(conf *raft.Config) { conf.TrailingLogs = usual })
	return n.raft().Snapshot().Error()
}

// entriesWithin returns how many of the newest entries fit into a number of bytes.
func (n *Node) entriesWithin(bytes uint64) (count uint64) {
	var entry raft.Log
	for index := n.raft().LastIndex(); index > 0; index-- {
		if err := n.store.peek(index, &entry); err != nil || uint64(len(entry.Data)) > bytes {
			break
		}
		bytes -= uint64(len(entry.Data))
		count++
	}
	return count
}

// Snapshot writes a snapshot, and returns its last index and its size. If nothing has
// changed since the previous snapshot, it returns that snapshot's index and size.
func (n *Node) Snapshot(ctx context.Context) (index uint64, size int64, err error) {
	if err := n.waitStarted(ctx); err != nil {
		return 0, 0, err
	}
	err = n.wait(ctx, "write snapshot", func() error { return n.raft().Snapshot().Error() })
	if err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return 0, 0, fmt.Errorf("write snapshot: %w", err)
	}
	kept, err := n.snapshots.List()
	if err != nil {
		return 0, 0, fmt.Errorf("list snapshots: %w", err)
	}
	if len(kept) == 0 {
		return 0, 0, errors.New("write snapshot: there is nothing to write yet")
	}
	return kept[0].Index, kept[0].Size, nil
}
