// Package tick lets the polling loops of one agent wake at the same moments. Waking a sleeping process
// costs more than most of these loops do. Agents differ in these moments, even if they start together.
package tick

import (
	"context"
	"time"

	"roster/proto/pause"
)

// Clock has the moment from which the ticks of one agent count. A nil Clock has none.
type Clock struct{ start time.Time }

// Start lets the ticks count from a random moment in the last second. Call it before any loop runs.
func (c *Clock) Start() { c.start = time.Now().Add(-pause.Jitter(time.Second)) }

// Until returns the time until the next multiple of interval. Without Start, it returns interval.
func (c *Clock) Until(interval time.Duration) time.Duration {
	if c == nil || c.start.IsZero() {
		return interval
	}
	return interval - time.Since(c.start)%interval
}

// Wait waits for the next multiple of interval, which may come at once. It returns false if ctx ends first.
func (c *Clock) Wait(ctx context.Context, interval time.Duration) bool {
	return pause.For(ctx, c.Until(interval))
}
