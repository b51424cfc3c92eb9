package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

// ErrBlocked means that Stalwart no longer accepts mail.
var ErrBlocked = errors.New("Stalwart takes no mail any more: restart it")

// Foreign is a Stalwart whose process belongs to another driver, such as a unit or a
// container. Foreign adds the check and the counts to that driver, and waits for deliveries
// before a stop. It changes none of Stalwart's settings, so outbound SMTP is always on.
type Foreign struct {
	inner daemon.Driver
	d     *Driver // has no process of its own
}

var (
	_ daemon.Driver       = (*Foreign)(nil)
	_ daemon.SessionEnder = (*Foreign)(nil)
	_ daemon.SelfStarter  = (*Foreign)(nil)
	_ daemon.QueueGuard   = (*Foreign)(nil)
)

// Around returns a driver for the Stalwart that inner runs. sharedStore says whether other
// nodes can deliver the mail in its queue.
func Around(inner daemon.Driver, spec daemon.Spec, c *filev1.StalwartConfig, sharedStore bool) (*Foreign, error) {
	if err := checkConfig(spec, c, local.Facts{}); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	d := newDriver(&local.Stalwart{Config: c, Spec: spec, Facts: local.Facts{AlwaysSends: true, SharedStore: sharedStore}})
	return &Foreign{inner, d}, nil
}

// Set passes the set to the inner driver. Before a stop, it waits for deliveries.
func (f *Foreign) Set(ctx context.Context, want daemon.Set) error {
	all := maps.Clone(want)
	if !want.Runs() {
		if o, err := f.inner.Observe(ctx); err == nil && o.Running {
			if err := f.d.settle(ctx, f.d.local.FindForeign(o.PID)); err != nil {
				return err
			}
		}
	} else if f.d.local.Serves(local.Outbound) {
		all[local.Outbound] = daemon.Open // a change of it must not restart the process
	}
	return f.inner.Set(ctx, all)
}

// AllowQueuedMail implements daemon.QueueGuard for the inner driver.
func (f *Foreign) AllowQueuedMail(allowed bool) {
	if guard, is := f.inner.(daemon.QueueGuard); is {
		guard.AllowQueuedMail(allowed)
	}
}

// Observe returns the inner driver's observation with Stalwart's counts.
func (f *Foreign) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := f.inner.Observe(ctx)
	if o.Queued == nil && f.d.local.Facts.SharedStore {
		o.Queued = new(uint32)
	}
	if f.d.addCut(&o); err == nil && (o.Running || o.Adoptable) {
		p := f.d.local.FindForeign(o.PID)
		o.PID = cmp.Or(o.PID, int64(p.PID))
		f.d.observeProcess(ctx, p, &o)
	}
	return o, err
}

// Check is like Driver.Check. It also returns ErrBlocked, because Foreign cannot replace
// such a process.
func (f *Foreign) Check(ctx context.Context) error { return f.d.Check(ctx) }

// HealthCheck is like Driver.HealthCheck.
func (f *Foreign) HealthCheck() check.Config { return f.d.HealthCheck() }

// Parts is like Driver.Parts.
func (f *Foreign) Parts() []checkpart.Part { return f.d.Parts() }

// Bans is like Driver.Bans.
func (f *Foreign) Bans(ctx context.Context) (Bans, error) { return f.d.Bans(ctx) }

// Inspect is like Driver.Inspect.
func (f *Foreign) Inspect(ctx context.Context, c *filev1.DaemonCheck) { f.d.Inspect(ctx, c) }

// SharesQueue is like Driver.SharesQueue.
func (f *Foreign) SharesQueue() bool { return f.d.SharesQueue() }

// CountQueue is like Driver.CountQueue.
func (f *Foreign) CountQueue(ctx context.Context) (uint32, error) { return f.d.CountQueue(ctx) }

// EndSessions calls the inner driver, if that can end single sessions.
func (f *Foreign) EndSessions(ctx context.Context, service string, most int) error {
	if e, ok := f.inner.(daemon.SessionEnder); ok {
		return e.EndSessions(ctx, service, most)
	}
	return errors.ErrUnsupported
}

// Ended returns the inner driver's channel, or nil if that driver cannot detect the end.
func (f *Foreign) Ended() <-chan struct{} {
	if w, ok := f.inner.(daemon.Watcher); ok {
		return w.Ended()
	}
	return nil
}

// StartsItself implements daemon.SelfStarter, because units and containers may start at boot.
func (f *Foreign) StartsItself() {}

// Close closes the inner driver.
func (f *Foreign) Close() error { return f.inner.Close() }
