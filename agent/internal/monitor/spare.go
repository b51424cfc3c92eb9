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

// spareMode returns the mode of a daemon that has no service.
func (d *Daemon) spareMode() mode {
	switch {
	case !d.activity.Runs && d.cfg.Idle != nil:
		return whileStopped
	case !d.activity.Runs:
		return notChecked
	case d.cfg.Gated, d.passesAsSpare:
		return asSpare
	case d.cfg.IsCommand:
		return onTrial
	}
	return notChecked
}

func (d *Daemon) checkAsSpare(ctx context.Context, started time.Time) {
	if pause.For(ctx, time.Until(started.Add(startsWithin))) {
		_ = d.cfg.Check.Run(ctx) // it returns only the error of ctx
	}
}

// checkOnTrial repeats the command until it passes. That shows that it needs no service.
func (d *Daemon) checkOnTrial(ctx context.Context, round int) {
	for ctx.Err() == nil && d.cfg.Check.Once(ctx) != nil {
		d.pauseIdle(ctx)
	}
	d.putInRound(ctx, round, func() { d.passesAsSpare = true })
}

// checkWhileStopped repeats the idle check until ctx ends.
func (d *Daemon) checkWhileStopped(ctx context.Context, round int) {
	for passed := false; ctx.Err() == nil; d.pauseIdle(ctx) {
		err := d.cfg.Idle(ctx)
		if err != nil && passed && pause.For(ctx, repeatAfter) {
			err = d.cfg.Idle(ctx)
		}
		if err == nil && !passed {
			// Somebody may have started the daemon. If the check passed only for that reason, its
			// failures would count against every spare from now on.
			d.cfg.Observe(ctx)
		}
		passed = err == nil
		d.putInRound(ctx, round, func() {
			d.idleResult = d.idleResult.After(report.ValueOf(check.State{Err: err}), err, time.Now())
			if passed {
				d.result.Failure = ""
			}
		})
	}
}

// putInRound stores a result, unless the mode has changed since its check began.
func (d *Daemon) putInRound(ctx context.Context, round int, store func()) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	if ctx.Err() == nil && d.round == round {
		store()
		d.m.updateAll()
	}
}

func (d *Daemon) pauseIdle(ctx context.Context) {
	select {
	case <-time.After(max(d.cfg.Interval, shortestIdlePause)):
	case <-d.idleDue:
	case <-ctx.Done():
	}
}
