package raftnode

import (
	"maps"
	"time"

	"github.com/hashicorp/raft"
)

// ack is the term and the moment of sending of a message that a member accepted.
type ack struct{ term, sent uint64 }

// now returns the current moment. It is after all earlier messages, and before all
// later ones.
func (w *ackTrackingTransport) now() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clock++
	return w.clock
}

func (w *ackTrackingTransport) recordAck(id raft.ServerID, a ack) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if before := w.acks[id]; a.term > before.term || a.term == before.term && a.sent > before.sent {
		w.acks[id] = a
	}
}

// acksSince returns how many of the members accepted this one as the leader of a
// term, in answers to messages that were sent after a moment.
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

// whileBusy sends entries or a snapshot to a member.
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

// busyFor returns for how long a member has not answered the entries or the snapshot that
// it got last. It is 0 if it has answered.
func (w *ackTrackingTransport) busyFor(id string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if since, busy := w.busy[raft.ServerID(id)]; busy {
		return time.Since(since)
	}
	return 0
}
