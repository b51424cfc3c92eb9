package virtual

import "time"

// flapping says how long the manual lets a node stay sick after its check passes again. It repeats the
// manual's numbers, and takes none from package check.
type flapping struct {
	// failed counts the failed checks in a row. failing is true from the second one.
	failed  int
	failing bool
	// wait is the time for which the check must pass. It begins at passed.
	wait   time.Duration
	passed time.Time
}

// note takes the result of a check. A check that took too long fails without a second one.
func (f *flapping) note(fails, late bool) {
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
	f.wait = min(max(2*f.wait, 10*time.Second), 10*time.Minute)
	if time.Since(f.passed) >= 15*time.Minute {
		f.wait = 0
	}
}

// holds reports whether the node stays sick, even if its next check passes.
func (f *flapping) holds() bool {
	return f.wait > 0 && (f.failing || time.Since(f.passed) < f.wait)
}

// longestHold returns the longest wait of a node whose check flaps.
func (w *world) longestHold() (longest time.Duration) {
	w.locked(func() {
		for _, h := range w.hosts {
			for _, d := range h.daemons {
				if d.flaps.holds() {
					longest = max(longest, d.flaps.wait)
				}
			}
		}
	})
	return longest
}
