package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	"roster/internal/mail/background"
	filev1 "roster/proto/roster/file/v1"
)

// Foreign is a Stalwart whose process belongs to another driver, such as a unit or a
// container. Foreign adds the check and the counts to that driver, and waits for deliveries
// before a stop. If its config lists a background task, it also moves the tasks of a process that has a
// control.StartRole. Otherwise outbound SMTP is always on. Like Driver, it makes the only certificate the default.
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
	facts := local.Facts{SharedStore: sharedStore, HasTasks: sharedStore && slices.ContainsFunc(spec.Names(), local.IsBackground)}
	if err := cmp.Or(checkForeignTasks(spec.Names()), checkConfig(spec, c, facts)); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	d := newDriver(&local.Stalwart{Config: c, Spec: spec, Facts: facts})
	d.control.EndInheritedRecovery() // for a later takeover
	return &Foreign{inner, d}, nil
}

// checkForeignTasks returns an error for tasks that another driver cannot have.
func checkForeignTasks(services []string) error {
	switch {
	case slices.Contains(services, background.Push):
		return diagnosis.Errorf("push needs `driver: stalwart`, since only a new process can give it up; fix: remove the service from this agent's config")
	case slices.ContainsFunc(services, local.IsBackground) && !slices.Contains(services, local.Outbound):
		return diagnosis.Errorf("its tasks move together with %s; fix: add that service to this agent's config", local.Outbound)
	}
	return nil
}

// Set passes the set to the inner driver, and then moves the tasks. Before a stop, it waits for deliveries.
func (f *Foreign) Set(ctx context.Context, want daemon.Set) error {
	if f.d.control.LacksDefaultCertificate() && want[daemon.Idle] != daemon.Open {
		if p, runs := f.process(ctx); runs {
			f.d.control.SetDefaultCertificate(ctx, p)
		}
	}
	// A change of the tasks must not restart the process.
	all := maps.Clone(want)
	maps.DeleteFunc(all, func(name string, _ daemon.Mode) bool { return local.IsBackground(name) && f.d.local.Serves(name) })
	if !want.Runs() {
		return f.stop(ctx, all)
	}
	if f.d.local.Serves(local.Outbound) {
		all[local.Outbound] = daemon.Open
	}
	if !f.d.local.Facts.HasTasks || want[daemon.Idle] == daemon.Open {
		return f.inner.Set(ctx, all)
	}
	f.d.local.SetWanted(want)
	if err := f.inner.Set(ctx, all); err != nil {
		return err
	}
	if _, runs := f.process(ctx); !runs {
		return nil
	}
	return f.d.control.SwitchTasks(ctx, want)
}

// stop passes a set without services to the inner driver, after the process has finished its work.
func (f *Foreign) stop(ctx context.Context, none daemon.Set) error {
	f.d.local.SetWanted(daemon.Set{daemon.Idle: daemon.Closed}) // a process that stays has no tasks
	if p, runs := f.process(ctx); runs {
		if err := f.d.settle(ctx, p); err != nil {
			return err
		}
	}
	return f.inner.Set(ctx, none)
}

// process returns the process of the inner driver. It is zero if one runs, but is not visible.
func (f *Foreign) process(ctx context.Context) (p local.Process, runs bool) {
	o, err := f.inner.Observe(ctx)
	if err != nil || !o.Running {
		return p, false
	}
	return f.d.local.FindForeign(o.PID), true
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
		if f.d.control.IsRetired(ctx, p) {
			f.d.observeRetired(&o)
			return o, nil
		}
		f.d.observeProcess(ctx, p, &o)
		f.d.control.ObserveReload(ctx, p, &o)
		f.d.control.ObserveUnusedRole(p, &o)
	}
	return o, err
}

// Check is like Driver.Check.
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

// CountTasks is like Driver.CountTasks.
func (f *Foreign) CountTasks(ctx context.Context, service string) (uint32, error) {
	return f.d.CountTasks(ctx, service)
}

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
