package session

import (
	"time"

	"roster/fsm"
)

// termHistory is what a new leader learns about the time before its term. Without it, a
// dead node might never be silent for long enough to be down while leaders change
// often.
//
// At first, a node's silence counts from the beginning of the term: some member may
// have heard its agent, and has not reported yet. That changes when every member has
// reported, and one heartbeat has passed, so that agents that were changing members are
// heard again. From then on, the silence counts from the newest moment at which some
// member heard the agent, or began to listen.
type termHistory struct {
	// awaited are the members that have not reported yet. If it is nil, the leader does
	// not use earlier times.
	awaited map[string]bool
	// listening is the time since when all members that reported have listened.
	listening time.Time
}

// Inherit makes the leader count the silence of nodes before its term, as soon as that
// is safe.
func (l *Liveness) Inherit(state *fsm.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.awaited = map[string]bool{}
	for _, m := range state.Members() {
		l.awaited[m.GetId()] = true
	}
	for _, n := range state.Nodes() {
		h := l.node(n.GetId())
		h.instance, h.since = n.GetInstance(), n.GetStateChangeTime().AsTime()
		// Both times come from the log, so the difference does not depend on this member's
		// clock. The state is at least as old.
		h.noticed = l.began.Add(-max(0, state.Time().Sub(h.since)))
	}
}

// RecordPast records what a member reports first in a term: since when it has listened, and
// the sessions that ended.
func (l *Liveness) RecordPast(member string, since time.Time, past []Seen) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.awaited[member] {
		return
	}
	delete(l.awaited, member)
	if since.After(l.listening) {
		l.listening = since
	}
	for _, s := range past {
		if h := l.node(s.Node); s.Heard.After(h.past.Heard) {
			h.past = s
		}
	}
}

// sessionHistory is what a member knows about agents that it no longer hears. It reports that
// to each new leader, so that the silence of a node does not start again from zero
// after an election.
type sessionHistory struct {
	// past is the last session of each node that has no session here now.
	past map[string]Seen
	// since is when the member began to listen, or continued after a break. It may have
	// missed what agents sent before. looked is when it last listened for certain.
	since, lastCall time.Time
}

func newSessionHistory(now time.Time) sessionHistory {
	return sessionHistory{past: map[string]Seen{}, since: now, lastCall: now}
}

// pastSessions returns since when this member has listened without a break, and the last
// sessions of agents that it no longer hears. While a leader is known, it is called
// many times per heartbeat. A longer pause between two calls is a break: the process
// was suspended, or agents were looking for another member.
func (h *Hub) pastSessions(now time.Time) (since time.Time, past []Seen) {
	state := h.cfg.Machine.State()
	h.mu.Lock()
	defer h.mu.Unlock()
	if now.Sub(h.history.lastCall) > 2*h.cfg.Heartbeat {
		h.history.since = now
	}
	h.history.lastCall = now
	for node, s := range h.history.past {
		if state.Node(node).GetInstance() != s.Instance {
			delete(h.history.past, node) // the node was removed, or has a new agent
			continue
		}
		past = append(past, s)
	}
	return h.history.since, past
}
