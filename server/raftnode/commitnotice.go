package raftnode

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft tells a follower of a commit only with the next entry, or after its commit timeout. Until
// then, the follower's agents would not get their sets. So the transport tells it sooner, with the
// same empty message that raft would send.

// noticeAfter is how long a notice waits for a next entry, which makes it needless.
const noticeAfter = time.Millisecond

// match is the end of a follower's log, as far as it equals the leader's.
type match struct {
	address raft.ServerAddress
	// notice is an empty message that follows that entry. Only its commit index is missing.
	notice raft.AppendEntriesRequest
	// telling is true while a goroutine runs tell for this follower.
	telling bool
}

// recordMatch records a message with a position in the log that a follower has accepted.
func (w *ackTrackingTransport) recordMatch(id raft.ServerID, address raft.ServerAddress, args *raft.AppendEntriesRequest) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := w.matches[id]
	if m == nil {
		m = &match{}
		w.matches[id] = m
	}
	m.address, m.notice = address, *args
	if m.notice.Entries = nil; len(args.Entries) > 0 {
		last := args.Entries[len(args.Entries)-1]
		m.notice.PrevLogEntry, m.notice.PrevLogTerm = last.Index, last.Term
	}
	w.tellIfBehind(id, m)
}

// committed announces an entry before it is applied here, so that all members apply it at once.
func (n *Node) committed(entry *raft.Log) {
	if r := n.raft(); r != nil && r.State() == raft.Leader {
		n.transport.announceCommit(entry.Term, entry.Index)
	}
}

// announceCommit tells the followers that an entry is committed, if this member leads in its term.
func (w *ackTrackingTransport) announceCommit(term, index uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.commitTerm, w.newestCommit = term, index
	for id, m := range w.matches {
		w.tellIfBehind(id, m)
	}
}

// behind returns the commit index that a follower can learn now, or 0. The caller holds mu.
func (w *ackTrackingTransport) behind(id raft.ServerID, m *match) uint64 {
	if commit := min(w.newestCommit, m.notice.PrevLogEntry); m.notice.Term == w.commitTerm && commit > w.committed[id] {
		return commit
	}
	return 0
}

// tellIfBehind starts tell if it is needed. The caller holds mu.
func (w *ackTrackingTransport) tellIfBehind(id raft.ServerID, m *match) {
	if !m.telling && !w.closing && w.behind(id, m) > 0 {
		m.telling = true
		w.tellers.Go(func() {
			for w.tell(id, m) {
			}
		})
	}
}

// tell sends one notice, and reports whether it was accepted. It sends none while entries are on
// their way, since recordMatch follows them. After an error, raft's own message does the work.
func (w *ackTrackingTransport) tell(id raft.ServerID, m *match) bool {
	select {
	case <-time.After(noticeAfter):
	case <-w.closed:
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	notice, address := m.notice, m.address
	notice.LeaderCommitIndex = w.behind(id, m)
	if _, busy := w.busy[id]; busy || w.closing || notice.LeaderCommitIndex == 0 {
		m.telling = false
		return false
	}
	w.mu.Unlock()
	var answer raft.AppendEntriesResponse
	err := w.Transport.AppendEntries(id, address, &notice, &answer)
	w.mu.Lock()
	if m.telling = err == nil && answer.Success; m.telling {
		w.committed[id] = max(w.committed[id], notice.LeaderCommitIndex)
	}
	return m.telling
}

// stopTelling prevents further notices.
func (w *ackTrackingTransport) stopTelling() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closing = true
}
