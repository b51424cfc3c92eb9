package monitor

import (
	"context"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/report"
	"roster/proto/pause"
)

// This file checks daemons without a service, so that members know which spares work.

const (
	// shortestIdlePause replaces a shorter interval. No client waits for these results.
	shortestIdlePause = 5 * time.Second
	// startsWithin is how long a new process is not checked. Without a service, no probe shows when it is up.
	startsWithin = 5 * time.Second
)

// spareMode returns the mode of a check on which no client depends.
func (c *daemonCheck) spareMode() mode {
	switch {
	case c.cfg.Part.NeedsNoDaemon:
		return asSpare
	case !c.daemon.activity.Runs && c.checksStopped:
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
	for ; ctx.Err() == nil; c.pauseIdle(ctx) {
		err := c.checkStoppedOnce(ctx, round)
		c.putInRound(ctx, round, func() {
			c.idleResult = c.idleResult.After(report.ValueOf(check.State{Err: err}), err, time.Now())
			if err == nil {
				c.result.Failure = ""
			}
		})
	}
}

// checkStoppedOnce runs the idle check if the daemon is still stopped. The worker also looks afterwards,
// since the check or somebody else may have started the daemon. If the check passed only for that reason,
// its failures would count from now on.
func (c *daemonCheck) checkStoppedOnce(ctx context.Context, round int) error {
	c.cfg.Observe(ctx)
	c.m.mu.Lock()
	over := c.round != round
	c.m.mu.Unlock()
	if over || ctx.Err() != nil {
		return context.Canceled
	}
	defer c.cfg.Observe(ctx)
	return c.cfg.Idle(ctx)
}

// EndIdleCheck ends the checks of the stopped daemon, and discards their results.
func (d *Daemon) EndIdleCheck() {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	for _, c := range d.checks {
		c.checksStopped, c.idleResult = false, report.Result{Config: c.cfg.Fingerprint}
	}
	d.m.updateAll()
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
