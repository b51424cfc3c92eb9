package leader

import (
	"time"

	"roster/server/moment"
)

// Members refuse an agent that is too old. Its node still serves from its last set, so Roster must not
// replace or fence it. But the agent reports nothing, so the node must get no new work either. It
// therefore stays suspect while its agent keeps calling any member. Afterwards it is silent like any other.

// RefusedCallsWithin is how long a refused agent counts as calling after its last call. Such an agent
// tries all members, waits 2 s for each that is silent, and then pauses for up to 5 s.
const RefusedCallsWithin = 15 * time.Second

// Refused records that a member has refused a call of an agent as too old.
func (l *Liveness) Refused(call Seen) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h := l.node(call.Node); call.Heard.After(h.refused.Heard) {
		h.refused = call
		l.doubt(h)
	}
}

// RefusedNodes returns the nodes whose agents keep calling, and are refused.
func (l *Liveness) RefusedNodes(now time.Time) (ids []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id := range l.doubted {
		if h := l.node(id); h.isRefused(h.refused.Instance, now) {
			ids = append(ids, id)
		}
	}
	return ids
}

// refusedUntil returns until when an agent counts as calling. It is zero if the agent was never refused,
// or was heard in a session since then.
func (h *nodeContact) refusedUntil(instance string) time.Time {
	if h.refused.Heard.IsZero() || h.refused.Instance != instance {
		return time.Time{}
	}
	if v := h.agent(instance); v != nil && v.at.After(h.refused.Heard) {
		return time.Time{}
	}
	return h.refused.Heard.Add(RefusedCallsWithin)
}

func (h *nodeContact) isRefused(instance string, now time.Time) bool {
	return now.Before(h.refusedUntil(instance))
}

// lastCalled returns the time from which the silence of a refused agent is measured, or zero.
func (h *nodeContact) lastCalled(instance string, now time.Time) time.Time {
	return moment.Earlier(h.refusedUntil(instance), now)
}
