package raftnode

import (
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// contact is when a member last answered this one. The term is the newest one in
// which this member sent it a message. Before the first answer in that term, the time
// is that of the first message.
type contact struct {
	term uint64
	at   time.Time
}

// Silent returns for how long each other member has not answered this one. It returns
// false if this member is not the leader. If a member has never answered, its time
// begins when this one became the leader, or when that member was added.
func (n *Node) Silent() (map[string]time.Duration, bool) {
	if current, _ := n.leadership.now(); current == nil || n.raft() == nil {
		return nil, false
	}
	return n.unanswered(), true
}

// Unanswered returns for how long each other member has not answered the vote
// requests of this one. Members that it has not asked yet are missing. The result is
// nil if this member knows a leader.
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

// recordRequest records that this member sends a message to another one in a term.
func (w *ackTrackingTransport) recordRequest(id raft.ServerID, term uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c, ok := w.contacts[id]; !ok || c.term < term {
		w.contacts[id] = contact{term: term, at: time.Now()}
	}
}

// recordAnswer records that a member answered, even if it refused.
func (w *ackTrackingTransport) recordAnswer(id raft.ServerID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c, now := w.contacts[id], time.Now()
	w.stability.recordPause(now.Sub(c.at), now)
	c.at = now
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
