package raftnode

import (
	"github.com/hashicorp/raft"
)

// This file avoids raft's replication backoff. After each failure to send entries, raft
// waits longer, up to ten seconds, even if the follower has come back. Heartbeats are
// sent far more often. So the transport delays returning the error until the follower
// answers a heartbeat. Raft then counts only one failure for the whole outage, and
// resumes replication at once.

// heartbeat reports whether a message is a heartbeat, by raft's own rule.
func heartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}

// waitForAnswer blocks until member id answers any message or is removed, until this
// member loses leadership, or until the transport is closed.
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

// wakeWaiters unblocks waitForAnswer for member id. The caller holds mu.
func (w *ackTrackingTransport) wakeWaiters(id raft.ServerID) {
	if heard := w.waiters[id]; heard != nil {
		close(heard)
		delete(w.waiters, id)
	}
}

// forget unblocks waitForAnswer for a member that was removed.
func (w *ackTrackingTransport) forget(id raft.ServerID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wakeWaiters(id)
}

// leadershipEnded returns a channel that is closed when this member loses leadership. It
// returns nil if this member is not the leader, or if member id is not in the group.
func (n *Node) leadershipEnded(id raft.ServerID) <-chan struct{} {
	current, _ := n.leadership.now()
	if _, in := n.server(string(id)); current == nil || !in {
		return nil
	}
	return current.ctx.Done()
}
