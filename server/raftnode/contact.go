package raftnode

import (
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// contact records when a peer last answered. term is the newest term in which this
// member sent the peer a message. Until the peer answers in that term, at is the time of
// the term's first message.
type contact struct {
	term uint64
	at   time.Time
	// waiting is when the wait for the next answer began. Unlike at, it begins again after
	// a failed message and with each election.
	waiting time.Time
}

// Silent returns the time since each peer's last answer, by member id. It returns false
// if this member is not the leader. For a peer that has not answered in this term, the
// time counts from the first message to that peer.
func (n *Node) Silent() (map[string]time.Duration, bool) {
	if current, _ := n.leadership.now(); current == nil || n.raft() == nil {
		return nil, false
	}
	return n.unanswered(), true
}

// Unanswered returns for how long each peer has not answered this member's vote requests.
// It omits peers that were not asked yet, and returns nil if a leader is known.
func (n *Node) Unanswered() map[string]time.Duration {
	if _, ok := n.Leader(); ok || n.raft() == nil {
		return nil
	}
	return n.unanswered()
}

func (n *Node) unanswered() map[string]time.Duration {
	silent := n.transport.silent(n.raft().CurrentTerm(), time.Now())
	servers := n.Servers()
	maps.DeleteFunc(silent, func(id string, _ time.Duration) bool {
		removed := !slices.ContainsFunc(servers, func(s Server) bool { return s.ID == id })
		return removed || id == n.cfg.Identity.ID
	})
	return silent
}

// recordRequest records that a message is sent to member id in the given term. It returns
// since when this member has been waiting for an answer.
func (w *ackTrackingTransport) recordRequest(id raft.ServerID, term uint64) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c, ok := w.contacts[id]; !ok || c.term < term {
		now := time.Now()
		w.contacts[id] = contact{term: term, at: now, waiting: now}
	}
	return w.contacts[id].waiting
}

// restartWait begins the wait for an answer of member id again.
func (w *ackTrackingTransport) restartWait(id raft.ServerID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.contacts[id]
	c.waiting = time.Now()
	w.contacts[id] = c
}

// recordAnswer records that a member answered, even if it refused.
func (w *ackTrackingTransport) recordAnswer(id raft.ServerID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c, now := w.contacts[id], time.Now()
	w.stability.recordPause(now.Sub(c.at), now)
	c.at, c.waiting = now, now
	w.contacts[id] = c
	w.wakeWaiters(id)
}

// silent returns for how long each member has not answered. It leaves out members
// that got their last message in an earlier term.
func (w *ackTrackingTransport) silent(term uint64, now time.Time) map[string]time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := make(map[string]time.Duration, len(w.contacts))
	for id, c := range w.contacts {
		if c.term >= term { // a pre-vote request has the next term
			out[string(id)] = max(0, now.Sub(c.at))
		}
	}
	return out
}
