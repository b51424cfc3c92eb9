package virtual

import (
	"time"

	"roster/integration/virtual/judge"
)

// flapping says how long the manual lets a node stay sick after its check passes again. It repeats the
// manual's numbers, and takes none from package check. The world cannot tell exactly when an agent learns
// of something that ends a hold, so it keeps both bounds.
type flapping struct {
	shortest, longest hold
	// mayEndUntil is the last moment at which the agent may forget its failures.
	mayEndUntil time.Time
}

// sharedFor is how long a peer's trouble may end a hold: a minute, and the time to notice its end.
const sharedFor = 90 * time.Second

// mayEnd notes something that ends a hold within a time.
func (f *flapping) mayEnd(within time.Duration) {
	f.shortest = hold{}
	if until := time.Now().Add(within); until.After(f.mayEndUntil) {
		f.mayEndUntil = until
	}
}

// holds reports whether the node must stay sick, even if its next check passes.
func (f *flapping) holds() bool { return f.shortest.lasts() }

// mayHold reports whether it may stay sick.
func (f *flapping) mayHold() bool { return f.longest.lasts() }

// noteFlaps takes the result of a check that has passed before.
func (d *mailDaemon) noteFlaps(late bool) {
	d.flaps.longest.note(d.checkFailed, late)
	if d.peerIsTroubled() {
		d.flaps.mayEnd(sharedFor)
	}
	if time.Now().After(d.flaps.mayEndUntil) {
		d.flaps.shortest.note(d.checkFailed, late)
	}
}

// peerIsTroubled reports whether the members may take another node of the store for sick or lost.
func (d *mailDaemon) peerIsTroubled() bool {
	for _, h := range d.h.w.hosts {
		for _, other := range h.daemons {
			isPeer := h != d.h && other.store() == d.store() && other.wants == judge.Serving
			stoppedAnswering := other.worked && !other.answers
			if isPeer && (!h.healthy() || stoppedAnswering || other.checkFailed || other.flaps.mayHold()) {
				return true
			}
		}
	}
	return false
}

// hold follows from a series of failures.
type hold struct {
	// failed counts the failed checks in a row. failing is true from the second one.
	failed  int
	failing bool
	// wait is the time for which the check must pass. It begins at passed.
	wait   time.Duration
	passed time.Time
}

// note takes the result of a check. A check that took too long fails without a second one.
func (f *hold) note(fails, late bool) {
	if !fails {
		if f.failing {
			f.passed = time.Now()
		}
		f.failed, f.failing = 0, false
		return
	}
	if f.failed++; f.failing || f.failed == 1 && !late {
		return
	}
	f.failing = true
	f.wait = min(max(2*f.wait, 10*time.Second), 2*time.Minute)
	if time.Since(f.passed) >= 15*time.Minute {
		f.wait = 0
	}
}

func (f *hold) lasts() bool {
	return f.wait > 0 && (f.failing || time.Since(f.passed) < f.wait)
}

// longestHold returns the longest wait of a node whose check flaps.
func (w *world) longestHold() (longest time.Duration) {
	w.locked(func() {
		for _, h := range w.hosts {
			for _, d := range h.daemons {
				if d.flaps.mayHold() {
					longest = max(longest, d.flaps.longest.wait)
				}
			}
		}
	})
	return longest
}

// holdsMayEnd notes an order that ends the holds of a host.
func (h *host) holdsMayEnd() {
	for _, d := range h.daemons {
		d.flaps.mayEnd(recovers)
	}
}
