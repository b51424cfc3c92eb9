package leader

import (
	"time"

	"roster/fsm"
	"roster/server/moment"
)

// termHistory is what a new leader learns about the time before its term. Without it,
// each election would reset the silence of all nodes. With frequent elections, a dead
// node would never be marked down.
//
// At first, the leader measures a node's silence from the start of the term, because a
// member that has not reported yet may have heard the agent. The leader uses the history
// once all members have reported and agents have had one heartbeat to reconnect. The
// silence then starts at the later of two times: when any member last heard the agent,
// and the field listening.
type termHistory struct {
	// awaited are the members that have not reported yet. It is nil until Inherit is
	// called, and the history is not used while it is nil.
	awaited map[string]bool
	// listening is the latest time since which a member has listened for agents.
	listening time.Time
}

// Inherit lets the leader count silence from before its term. See termHistory.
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
		// Both times come from the log, so their difference does not depend on this member's
		// clock. The node has been in its current state for at least that long.
		h.noticed = l.began.Add(-max(0, state.Time().Sub(h.since)))
	}
}

// RecordPast stores the history from a member's first report in a term: the time when the
// member began to listen for agents, and its ended sessions.
func (l *Liveness) RecordPast(member string, since time.Time, past []Seen) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.awaited[member] {
		return
	}
	delete(l.awaited, member)
	l.listening = moment.Later(l.listening, since)
	for _, s := range past {
		if h := l.node(s.Node); s.Heard.After(h.past.Heard) {
			h.past = s
		}
	}
}
