package stalwart

import (
	"strings"
	"time"

	"roster/agent/daemon/procfs"
)

// Nodes tell each other of new mail and of changed accounts through a subscription. If its connection
// dies silently, a process is deaf for ever. To notice that, the nodes change one marker in turn. A
// process has it in a cache, which follows the database only if the process hears of the change.

// deafAfter is the number of changes that a deaf process has missed in a row. One peer that cannot
// publish causes fewer, since the others take their turns.
const deafAfter = 3

// hearingTimes are shorter in tests.
type hearingTimes struct {
	// markerStays is how long a marker stays before another node changes it.
	markerStays time.Duration
	// resubscribes is how long a deaf process may still recover. One that has noticed the loss of its
	// connection tries again after 64 s.
	resubscribes time.Duration
}

var usualHearingTimes = hearingTimes{markerStays: 4 * time.Second, resubscribes: 70 * time.Second}

// markerView is the marker in the database, and in the cache of one process.
type markerView struct{ stored, cached string }

// markerPrefix begins each marker that a node writes.
func markerPrefix(node string) string { return markerText + node + " " }

// hearingRecord is what outlives the agent's process.
type hearingRecord struct {
	Process procfs.ID `json:"process"`
	// Heard is true once the process has heard. Missed counts up to deafAfter.
	Heard  bool `json:"heard"`
	Missed int  `json:"missed"`
}

// hearing is what is known about one process.
type hearing struct {
	hearingRecord
	last markerView
	// storedSince is when last.stored was first seen. counted is the marker that was missed last.
	storedSince         time.Time
	counted             string
	firstMiss, lastMiss time.Time
	// hung counts the changes of the marker hungAt that did not end in time.
	hung   int
	hungAt string
}

// after returns the state after a look at the marker. A change has until the next look to arrive.
func (h hearing) after(view markerView, node string, now time.Time) hearing {
	wasBehind := h.last.stored != h.last.cached
	switch {
	case h.last.cached == "": // this look has filled the cache
	case view.cached != h.last.cached:
		if !strings.HasPrefix(view.cached, markerPrefix(node)) {
			h.Heard, h.Missed, h.firstMiss, h.lastMiss = true, 0, time.Time{}, time.Time{}
		}
	case wasBehind && view.stored != view.cached && h.last.stored != h.counted:
		h.Missed, h.counted, h.lastMiss = min(h.Missed+1, deafAfter), h.last.stored, now
		if h.firstMiss.IsZero() {
			h.firstMiss = now
		}
	}
	if view.stored != h.last.stored {
		h.storedSince = now
	}
	h.last = view
	return h
}

func (h hearing) isDeaf() bool { return h.Missed >= deafAfter }

// mustWrite reports whether it is a node's turn to change the marker. So the number of writes does not
// grow with the number of nodes.
func (h hearing) mustWrite(node string, times hearingTimes, now time.Time) bool {
	stays := times.markerStays
	if h.last.stored == h.hungAt {
		// A dead node may hold the marker's lock for hours. Each write that waits for it takes one of
		// Stalwart's ten connections to the database, so each pause is eight times the last.
		stays <<= 3 * min(h.hung, 4)
	}
	return !strings.HasPrefix(h.last.stored, markerPrefix(node)) && now.Sub(h.storedSince) > stays
}

// afterWrite returns the state after this node's own change. That empties the cache, which proves nothing.
func (h hearing) afterWrite(hung bool) hearing {
	if h.last.stored != h.hungAt {
		h.hung, h.hungAt = 0, h.last.stored
	}
	if hung {
		h.hung++
	}
	h.last = markerView{}
	return h
}

// needsNewProcess reports whether only a new process will hear again. It is false for a process that has
// never heard, so one outage replaces a node's process once.
func (h hearing) needsNewProcess(times hearingTimes) bool {
	return h.Heard && h.isDeaf() && h.lastMiss.Sub(h.firstMiss) > times.resubscribes
}
