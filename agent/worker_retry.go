package agent

import (
	"maps"
	"time"

	"roster/agent/daemon"
	"roster/proto/pause"
)

// firstBackoff and longestBackoff limit the retry backoff.
const (
	firstBackoff   = time.Second
	longestBackoff = time.Minute
	// stableAfter is how long a daemon must run without a change before the backoff is
	// reset to firstBackoff.
	stableAfter = time.Minute
)

// retry limits how often the driver is asked for the same set of services. The
// pause grows with each attempt. A different set is tried immediately.
type retry struct {
	want          daemon.Set
	tries         int
	at, notBefore time.Time
	// why is the error of the last attempt, for operators. It is "" if the
	// attempt succeeded.
	why string
}

// wait returns how long to wait before the next attempt to apply want.
func (r *retry) wait(want daemon.Set) time.Duration {
	if !maps.Equal(want, r.want) {
		return 0
	}
	return r.pause()
}

// pause returns how long to wait before the next attempt to apply the same set.
func (r *retry) pause() time.Duration { return max(0, time.Until(r.notBefore)) }

// tried counts an attempt and sets the pause before the next one.
func (r *retry) tried(want daemon.Set) {
	if !maps.Equal(want, r.want) {
		*r = retry{want: want}
	}
	r.tries++
	r.at = time.Now()
	r.notBefore = r.at.Add(backoff(r.tries))
}

// stable reports whether the last attempt succeeded, and was at least stableAfter ago.
func (r *retry) stable() bool { return r.why == "" && time.Since(r.at) >= stableAfter }

// reset allows the next attempt at once.
func (r *retry) reset() { *r = retry{} }

// backoff returns the pause after the given number of attempts. The pause has random
// jitter, so that many hosts with the same failure do not retry at the same time.
func backoff(tries int) time.Duration {
	d := pause.Doubled(firstBackoff, longestBackoff, tries-1)
	return d/2 + pause.Jitter(d/2)
}
