package raftnode

import (
	"maps"
	"slices"
	"time"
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
