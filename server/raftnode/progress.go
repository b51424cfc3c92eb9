package raftnode

import (
	"maps"
	"time"

	"github.com/hashicorp/raft"
)

// ack describes a message that a member accepted. sent is a logical time, see now.
type ack struct{ term, sent uint64 }

// now advances the logical clock and returns its value. The value is greater than that
// of all messages sent so far, and less than that of all later messages.
func (w *ackTrackingTransport) now() uint64 { return w.clock.Add(1) }

func (w *ackTrackingTransport) recordAck(id raft.ServerID, a ack) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if before := w.acks[id]; a.term > before.term || a.term == before.term && a.sent > before.sent {
		w.acks[id] = a
	}
}

// acksSince counts the members in ids that accepted this member as leader in the given
// term. It counts only answers to messages sent after moment, a logical time from now.
func (w *ackTrackingTransport) acksSince(moment, term uint64, ids []string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	count := 0
	for _, id := range ids {
		if a := w.acks[raft.ServerID(id)]; a.term == term && a.sent > moment {
			count++
		}
	}
	return count
}

func (w *ackTrackingTransport) recordCommit(id raft.ServerID, commit uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.committed[id] = max(w.committed[id], commit)
}

// commitIndex returns the index up to which a member has the committed entries.
func (w *ackTrackingTransport) commitIndex(id string) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.committed[raft.ServerID(id)]
}

// commitIndexes returns the result of commitIndex for all members.
func (w *ackTrackingTransport) commitIndexes() map[raft.ServerID]uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.committed)
}

// whileBusy runs send, and marks member id as busy until send returns. See busyFor.
func (w *ackTrackingTransport) whileBusy(id raft.ServerID, send func() error) error {
	w.mu.Lock()
	w.busy[id] = time.Now()
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.busy, id)
	}()
	return send()
}

// busyFor returns how long member id has taken so far to answer the pending entries or
// snapshot. It returns 0 if nothing is pending.
func (w *ackTrackingTransport) busyFor(id string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if since, busy := w.busy[raft.ServerID(id)]; busy {
		return time.Since(since)
	}
	return 0
}
