package check

import "time"

const (
	// slowShare is the part of its time limit after which a check is slow: a fifth.
	slowShare = 5
	// slowMemory is how long a slow check counts, unless four intervals are longer.
	slowMemory = 2 * time.Minute
)

// slowChecks has the ends of the last two slow checks. A single one is normal, as after a start.
type slowChecks struct{ earlier, last time.Time }

// noteDuration remembers a check if it was slow. A check that is repeated counts too, because a
// store that stalls fails one check and passes the next.
func (c *Check) noteDuration(began, ended time.Time) {
	if ended.Sub(began) > c.cfg.Timeout/slowShare {
		c.slow = slowChecks{c.slow.last, ended}
	}
}

// slowerThan returns State.SlowerThan for a status.
func (c *Check) slowerThan(status Status, now time.Time) time.Duration {
	if status != Works || now.Sub(c.slow.earlier) > max(slowMemory, 4*c.cfg.Interval) {
		return 0
	}
	return c.cfg.Timeout / slowShare
}

// watchForHang sets State.Hangs if a check takes QuickStall longer than the fastest one, since an operator's
// command may always be slow. The next result clears it.
func (c *Check) watchForHang() (stop func() bool) {
	hasPassed := c.fastest > 0
	return time.AfterFunc(c.fastest+QuickStall, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if hasPassed && c.waitsSince.Load() != nil {
			c.state.Hangs = true
			signal(c.changed)
		}
	}).Stop
}

// Stalled reports whether the check has waited for Config.StallAfter. That is not a failure yet.
func (c *Check) Stalled() bool {
	since := c.waitsSince.Load()
	return since != nil && c.cfg.StallAfter > 0 && time.Since(*since) >= c.cfg.StallAfter
}
