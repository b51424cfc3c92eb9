package raftnode

import (
	"github.com/hashicorp/raft"
)

// After each message with entries that did not arrive, raft waits longer, up to ten
// seconds. It sends no entries to a member that comes back in that time. Heartbeats are
// sent far more often. So the transport returns the error of such a message only when the
// member answers again. Raft then counts one failure for the whole absence, and
// continues at once.

// heartbeat reports whether a message is a heartbeat, by raft's own rule.
func heartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}

// waitForAnswer waits until a member answers any message, until this member no longer
// leads it, or until the transport is closed.
func (w *ackTrackingTransport) waitForAnswer(id raft.ServerID) {
	over := w.leadershipEnded(id)
	if over == nil {
		return
	}
	w.mu.Lock()
	heard := w.waiters[id]
	if heard == nil {
		heard = make(chan struct{})
		w.waiters[id] = heard
	}
	w.mu.Unlock()
	select {
	case <-heard:
	case <-over:
	case <-w.closed:
	}
}

// wakeWaiters ends the waits for a member. The caller holds mu.
func (w *ackTrackingTransport) wakeWaiters(id raft.ServerID) {
	if heard := w.waiters[id]; heard != nil {
		close(heard)
		delete(w.waiters, id)
	}
}

// forget ends the waits for a member that was removed.
func (w *ackTrackingTransport) forget(id raft.ServerID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wakeWaiters(id)
}

// leadershipEnded returns a channel that is closed when this member stops leading. It is nil if
// this member does not lead, or if the other one is not in the group.
func (n *Node) leadershipEnded(id raft.ServerID) <-chan struct{} {
	current, _ := n.leadership.now()
	if _, in := n.server(string(id)); current == nil || !in {
		return nil
	}
	return current.ctx.Done()
}
