package agent

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"roster/agent/check"
	"roster/internal/slice"
)

// quickCheck is how long a round that ends sessions waits for a new check. A check that takes longer
// still waits for its store, so the last result holds.
const quickCheck = 500 * time.Millisecond

// pausedAfter is a time that this wait takes only on a host that was paused meanwhile.
const pausedAfter = 3 * time.Second

// runCheck runs the check while a service of the daemon answers, or one of a daemon that needs it, or
// while its users leave. It reports each result at once, also while the worker waits for a daemon
// that hangs.
func (d *daemonState) runCheck(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	answers := func(other *daemonState) bool {
		return d.a.reports.answers(other.name) || other.lingers.Load() || other.leaves()
	}
	for stop := func() {}; d.check != nil && ctx.Err() == nil; {
		updated := d.a.reports.updates()
		on := answers(d) || d.checksIdle && !d.down.Load() && slices.ContainsFunc(d.users, answers)
		if d.checking.Swap(on) != on {
			stop()
			running.Wait()
			checkCtx, cancel := context.WithCancel(ctx)
			if stop = cancel; on {
				running.Go(func() { _ = d.check.Run(checkCtx) }) // it returns only the error of ctx
			}
			d.a.reports.refresh()
		}
		select {
		case <-ctx.Done():
		case <-updated:
		case <-d.check.Changed():
			d.a.reports.refresh()
		}
	}
}

// putLingers notes whether a service drains and still accepts clients. The check goes on meanwhile.
func (d *daemonState) putLingers(is bool) {
	d.passedInDelay.Store(is && (d.passedInDelay.Load() || d.health().Status == check.Works))
	if d.lingers.Swap(is) != is {
		d.a.reports.refresh()
	}
}

// parts returns the daemons whose checks count for this one's services.
func (d *daemonState) parts() []*daemonState {
	return slice.Filter(append([]*daemonState{d}, d.needs...), func(other *daemonState) bool {
		return other.check != nil && (other == d || other.checksIdle || other.checking.Load())
	})
}

// health returns the worst state among the daemon's check and the daemons that it needs. Unless it
// is a failure, Began is that of the oldest result.
func (d *daemonState) health() check.State {
	if i := slices.IndexFunc(d.needs, func(other *daemonState) bool { return other.down.Load() }); i >= 0 {
		return check.State{Status: check.Fails, Err: fmt.Errorf("it needs daemon %s, which does not run", d.needs[i].name), Began: time.Now()}
	}
	worst, oldest := check.State{}, time.Now()
	for _, other := range d.parts() {
		s := other.check.State()
		if other != d && s.Err != nil {
			s.Err = fmt.Errorf("it needs daemon %s: %w", other.name, s.Err)
		}
		if s.Status == check.Fails {
			return s
		}
		if worst.Err == nil {
			s.SlowerThan = max(s.SlowerThan, worst.SlowerThan)
			worst = s
		}
		if s.Began.Before(oldest) {
			oldest = s.Began
		}
	}
	worst.Began = oldest
	return worst
}

// stalled reports whether a check that counts for the daemon waits for its store.
func (d *daemonState) stalled() bool {
	return slices.ContainsFunc(d.parts(), func(other *daemonState) bool { return other.check.Stalled() })
}

// hurry ends the pause of each check that counts for the daemon.
func (d *daemonState) hurry() {
	for _, other := range d.parts() {
		if other.checking.Load() {
			other.check.Hurry()
		}
	}
}

// awaitCheck keeps a service that has just begun to answer from being ready, until a new check has ended.
func (d *daemonState) awaitCheck(service string) {
	d.a.reports.awaitCheck(service)
	d.hurry()
}

// failsAgain checks again, and reports whether the newest result is a failure of a check that began
// after the order to end sessions.
func (d *daemonState) failsAgain(ctx context.Context, ordered time.Time) bool {
	ctx, cancel := context.WithTimeout(ctx, quickCheck)
	defer cancel()
	asked := time.Now()
	for d.hurry(); ; {
		updated, s := d.a.reports.updates(), d.health()
		if ctx.Err() != nil || !s.Began.Before(asked) {
			return s.Status == check.Fails && !s.Held && !s.Began.Before(ordered)
		}
		select {
		case <-updated:
		case <-ctx.Done():
		}
	}
}
