// Package pause computes how long to wait before a retry, and waits.
package pause

import (
	"context"
	"math/rand/v2"
	"time"
)

// For waits for d. It returns false if ctx ends first.
func For(ctx context.Context, d time.Duration) bool {
	if d <= 0 { // timers that are due at once can crash the race detector under testing/synctest
		return ctx.Err() == nil
	}
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// Doubled returns first, doubled the given number of times, but at most
// longest.
func Doubled(first, longest time.Duration, times int) time.Duration {
	return min(longest, first<<min(max(times, 0), 10))
}

// Jitter returns a random duration from 0 to d. It prevents many clients that
// lost the same member from reconnecting at the same moment.
func Jitter(d time.Duration) time.Duration {
	return rand.N(d + 1)
}
