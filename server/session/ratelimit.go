package session

import (
	"maps"
	"sync"
	"time"
)

// After a member has died, thousands of agents may connect to another one at once, and
// each handshake may cause a write. So a member accepts only some handshakes per
// second. It refuses the rest, and those agents try another member.
const (
	handshakesPerSecond = 500
	handshakeBurst      = 250
)

// writeBurst is how many log entries one node's agent may cause in a row. After that it
// may cause one entry per quarter of a heartbeat. An unstable service, or an agent that
// registers again and again, must not fill the log.
const writeBurst = 16

// rateLimiter has a token bucket for each key.
type rateLimiter struct {
	every time.Duration // the time in which a bucket gains one token
	burst int

	mu sync.Mutex
	// fullAt is when each bucket has all its tokens again.
	fullAt map[string]time.Time
	// kept is how many buckets the last cleanup left.
	kept int
}

func newRateLimiter(every time.Duration, burst int) *rateLimiter {
	return &rateLimiter{every: every, burst: burst, fullAt: map[string]time.Time{}}
}

// take takes one token and returns 0, or returns how long to wait for a token.
func (l *rateLimiter) take(key string, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	fullAt, known := l.fullAt[key]
	if !known && len(l.fullAt) >= max(1024, 2*l.kept) {
		// A full bucket needs no entry.
		maps.DeleteFunc(l.fullAt, func(_ string, at time.Time) bool { return !at.After(now) })
		l.kept = len(l.fullAt)
	}
	refill := max(0, fullAt.Sub(now)) + l.every
	if wait := refill - time.Duration(l.burst)*l.every; wait > 0 {
		return wait
	}
	l.fullAt[key] = now.Add(refill)
	return 0
}
