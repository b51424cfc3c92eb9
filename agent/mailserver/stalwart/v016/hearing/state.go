package hearing

import (
	"strings"
	"time"
)

// MarkerText begins each marker.
const MarkerText = "Roster's check, changed by "

// aloneAfter is the time without a change of the marker after which no other node seems to run.
const aloneAfter = time.Minute

// deafAfter is the number of changes that a deaf process has missed in a row. One peer that cannot
// publish causes fewer, since the others take their turns.
const deafAfter = 3

// peerHears ends the marker of a node that hears. It shows a deaf node that the coordinator works.
const peerHears = ", which hears"

// proofLasts is how long a change that was heard, or a marker with peerHears, shows that the coordinator works.
const proofLasts = 30 * time.Second

// Times are shorter in tests.
type Times struct {
	// MarkerStays is how long a marker stays before another node changes it.
	MarkerStays time.Duration
	// Resubscribes is how long a deaf process may still recover. One that has noticed the loss of its
	// connection tries again after 64 s.
	Resubscribes time.Duration
}

// UsualTimes fit Stalwart 0.16.
var UsualTimes = Times{MarkerStays: 4 * time.Second, Resubscribes: 70 * time.Second}

// View is the marker in the database, and in the cache of one process.
type View struct{ Stored, Cached string }

// markerPrefix begins each marker that a node writes.
func markerPrefix(node string) string { return MarkerText + node + " " }

// results outlive the agent's process.
type results struct {
	Process string `json:"process"`
	// Heard is true once the process has heard. Missed counts up to deafAfter.
	Heard  bool `json:"heard"`
	Missed int  `json:"missed"`
	// Unproven is true if it has not heard since an outage of its store.
	Unproven bool `json:"unproven,omitempty"`
	// Stale is true if it hears again, and its caches are from before that.
	Stale bool `json:"stale,omitempty"`
}

// state is what is known about one process.
type state struct {
	results
	last View
	// storedSince is when last.Stored was first seen. counted is the marker that was missed last.
	storedSince         time.Time
	counted             string
	firstMiss, lastMiss time.Time
	// heardAt is when it last heard. Since it became deaf, peers have heard from firstProof to lastProof.
	heardAt, firstProof, lastProof time.Time
	// needsProof is true if a process that starts while the coordinator is away would never hear.
	needsProof bool
	// hung counts the changes of the marker hungAt that did not end in time.
	hung   int
	hungAt string
	// lookFailed is true if the store has failed at the last look, and troubled if at any since it last heard.
	lookFailed, troubled bool
}

// after returns the state after a look at the marker. A change has until the next look to arrive.
func (h state) after(view View, node string, now time.Time) state {
	wasBehind := h.last.Stored != h.last.Cached
	switch {
	case h.last.Cached == "": // this look has filled the cache
	case view.Cached != h.last.Cached:
		if !strings.HasPrefix(view.Cached, markerPrefix(node)) {
			h = h.afterHearing()
			h.heardAt = now
		}
	case wasBehind && view.Stored != view.Cached && h.last.Stored != h.counted:
		h.Missed, h.counted, h.lastMiss = min(h.Missed+1, deafAfter), h.last.Stored, now
		h.Unproven = h.Unproven || h.troubled
		if h.firstMiss.IsZero() {
			h.firstMiss = now
		}
	}
	if view.Stored != h.last.Stored {
		h.storedSince = now
		if h.isDeaf() && h.last.Stored != "" && strings.HasSuffix(view.Stored, peerHears) {
			h = h.afterProof(now)
		}
	}
	h.last, h.lookFailed = view, false
	return h
}

func (h state) afterProof(now time.Time) state {
	if now.Sub(h.lastProof) > proofLasts {
		h.firstProof = now
	}
	h.lastProof = now
	return h
}

// marker returns the text of this node's next change. unique makes it differ from all earlier ones.
func (h state) marker(node, unique string, now time.Time) string {
	if h.Missed == 0 && now.Sub(h.heardAt) <= proofLasts {
		return markerPrefix(node) + unique + peerHears
	}
	return markerPrefix(node) + unique
}

// lacksProof reports whether a new process might never hear, while this one may still recover. Its time for
// that begins when the coordinator is back.
func (h state) lacksProof(times Times, now time.Time) bool {
	proven := now.Sub(h.lastProof) <= proofLasts && h.lastProof.Sub(h.firstProof) > times.Resubscribes
	return h.needsProof && !proven
}

func (h state) afterHearing() state {
	h.Stale = h.Stale || h.Unproven || h.isDeaf()
	h.Heard, h.Missed, h.Unproven, h.troubled = true, 0, false, false
	h.firstMiss, h.lastMiss = time.Time{}, time.Time{}
	return h
}

// afterFailure returns the state after a look without a result. One slow answer is no outage of the store.
// It is one if the next look fails too, or if a change is then missed.
func (h state) afterFailure(ofStore bool) state {
	if ofStore && h.lookFailed {
		h.Unproven = true
		h.firstMiss, h.lastMiss = time.Time{}, time.Time{} // the wait for a recovery begins when the store is back
	}
	h.last, h.lookFailed, h.troubled = View{}, ofStore, h.troubled || ofStore
	return h
}

// isAlone reports whether no other node changes the marker, so that nothing can be heard.
func (h state) isAlone(now time.Time) bool { return now.Sub(h.storedSince) > aloneAfter }

func (h state) isDeaf() bool { return h.Missed >= deafAfter }

// mustWrite reports whether it is a node's turn to change the marker. So the number of writes does not
// grow with the number of nodes.
func (h state) mustWrite(node string, times Times, now time.Time) bool {
	stays := times.MarkerStays
	if h.last.Stored == h.hungAt {
		// A dead node may hold the marker's lock for hours. Each write that waits for it takes one of
		// Stalwart's ten connections to the database, so each pause is eight times the last.
		stays <<= 3 * min(h.hung, 4)
	}
	return !strings.HasPrefix(h.last.Stored, markerPrefix(node)) && now.Sub(h.storedSince) > stays
}

// afterWrite returns the state after this node's own change. That empties the cache, which proves nothing.
func (h state) afterWrite(hung bool) state {
	if h.last.Stored != h.hungAt {
		h.hung, h.hungAt = 0, h.last.Stored
	}
	if hung {
		h.hung++
	}
	h.last = View{}
	return h
}

// needsNewProcess reports whether only a new process will hear again. It is false for a process that has
// never heard, so one outage replaces a node's process once.
func (h state) needsNewProcess(times Times) bool {
	return h.Heard && h.isDeaf() && h.lastMiss.Sub(h.firstMiss) > times.Resubscribes
}
