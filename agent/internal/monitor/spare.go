package monitor

import (
	"context"
	"time"

	"roster/agent/check"
	"roster/agent/internal/report"
	"roster/proto/pause"
)

// This file checks daemons without a service, so that members know which spares work.

const (
	// shortestIdlePause replaces a shorter interval. No client waits for these results.
	shortestIdlePause = 5 * time.Second
	// repeatAfter is the pause before a first failure of the idle check is repeated.
	repeatAfter = 500 * time.Millisecond
	// startsWithin is how long a new process is not checked. Without a service, no probe shows when it is up.
	startsWithin = 5 * time.Second
)

// spareMode returns the mode of a check on which no client depends.
func (c *daemonCheck) spareMode() mode {
	switch {
	case c.cfg.Part.NeedsNoDaemon:
		return asSpare
	case !c.daemon.activity.Runs && c.cfg.Idle != nil:
		return whileStopped
	case !c.daemon.activity.Runs:
		return notChecked
	case c.cfg.Gated, c.cfg.isPartOfDaemon(), c.passesAsSpare:
		return asSpare
	case c.cfg.IsCommand:
		return onTrial
	}
	return notChecked
}

func (c *daemonCheck) checkAsSpare(ctx context.Context, started time.Time) {
	if pause.For(ctx, time.Until(started.Add(startsWithin))) {
		_ = c.cfg.Check.Run(ctx) // it returns only the error of ctx
	}
}

// checkOnTrial repeats the command until it passes. That shows that it needs no service.
func (c *daemonCheck) checkOnTrial(ctx context.Context, round int) {
	for ctx.Err() == nil && c.cfg.Check.Once(ctx) != nil {
		c.pauseIdle(ctx)
	}
	c.putInRound(ctx, round, func() { c.passesAsSpare = true })
}

// checkWhileStopped repeats the idle check until ctx ends.
func (c *daemonCheck) checkWhileStopped(ctx context.Context, round int) {
	for passed := false; ctx.Err() == nil; c.pauseIdle(ctx) {
		err := c.cfg.Idle(ctx)
		if err != nil && passed && pause.For(ctx, repeatAfter) {
			err = c.cfg.Idle(ctx)
		}
		if err == nil && !passed {
			// Somebody may have started the daemon. If the check passed only for that reason, its
			// failures would count against every spare from now on.
			c.cfg.Observe(ctx)
		}
		passed = err == nil
		c.putInRound(ctx, round, func() {
			c.idleResult = c.idleResult.After(report.ValueOf(check.State{Err: err}), err, time.Now())
			if passed {
				c.result.Failure = ""
			}
		})
	}
}

// putInRound stores a result, unless the mode has changed since its check began.
func (c *daemonCheck) putInRound(ctx context.Context, round int, store func()) {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	if ctx.Err() == nil && c.round == round {
		store()
		c.m.updateAll()
	}
}

func (c *daemonCheck) pauseIdle(ctx context.Context) {
	select {
	case <-time.After(max(c.cfg.Interval, shortestIdlePause)):
	case <-c.idleDue:
	case <-ctx.Done():
	}
}
