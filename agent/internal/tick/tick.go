// Package tick lets the polling loops of one agent wake at the same moments. Waking a sleeping process
// costs more than most of these loops do. Agents differ in these moments, even if they start together.
package tick

import (
	"context"
	"time"

	"roster/proto/pause"
)

type startKey struct{}

// Start returns a context whose ticks count from a random moment in the last second.
func Start(ctx context.Context) context.Context {
	return context.WithValue(ctx, startKey{}, time.Now().Add(-pause.Jitter(time.Second)))
}

// Until returns the time until the next multiple of interval. Without Start, it returns interval.
func Until(ctx context.Context, interval time.Duration) time.Duration {
	start, has := ctx.Value(startKey{}).(time.Time)
	if !has {
		return interval
	}
	return interval - time.Since(start)%interval
}

// Wait waits for the next multiple of interval, which may come at once. It returns false if ctx ends first.
func Wait(ctx context.Context, interval time.Duration) bool {
	return pause.For(ctx, Until(ctx, interval))
}
