// Package supervisor keeps one instance of a daemon running for the wanted
// services. It decides when an instance starts, ends or replaces another one,
// and writes each step to disk before it happens. A Runner executes the steps.
// The drivers process, exec and systemd have runners.
//
// Without an apply command, an instance can serve only one set of services, and
// another set needs a new instance. The new one starts while the old one still
// runs if Config.Overlap is true, and otherwise after the old one has ended.
//
// The package owns the daemon's record. It must not know members, assignments
// or probes. Begin reading at Driver.Set. All methods are safe for concurrent
// use. Linux only.
package supervisor

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
)

// Runner starts, watches and ends single instances of a daemon. Start and End
// are never called concurrently.
type Runner interface {
	// Start starts an instance. Before the daemon's program runs, Start calls
	// save with the data that Look and End need to find the instance again.
	Start(ctx context.Context, i Instance, save func(Instance) error) error
	// Look returns the current data of an instance, and whether it runs.
	Look(ctx context.Context, i Instance) (Instance, bool, error)
	// End ends an instance and its child processes, and waits for that. It does
	// nothing if the instance has already ended.
	End(ctx context.Context, i Instance) error
	// EndLeftovers ends processes that a dead instance left on its ports.
	EndLeftovers(ctx context.Context, last Instance)
	// Find returns a running instance that this driver did not start, or nil.
	// It ignores processes that the last instance left behind. If it returns an
	// instance and an error, the instance cannot be taken over.
	Find(ctx context.Context, last *Instance) (*Instance, error)
	// ExitReason says how an instance ended and where to read more. It returns "" if
	// that is unknown.
	ExitReason(ctx context.Context, i Instance) string
}

// Config has the settings that all runners share.
type Config struct {
	// Control has the commands for a running instance.
	Control command.Control
	// Overlap starts a new instance before the old one ends.
	Overlap bool
	// Fixed is true if each instance always serves the same services. A new
	// instance would not change them.
	Fixed bool
	// MayStartItself is true if the daemon may start again without this driver after a
	// stop, for example at boot. It still belongs to this driver, which stops
	// it again.
	MayStartItself bool
	// Settle, if set, is called before an instance is asked to end. It waits, for a
	// limited time, until work in progress is finished.
	Settle func(context.Context, Instance) error
}

// Driver implements daemon.Driver with a Runner.
type Driver struct {
	runner  Runner
	config  Config
	control command.Control
	// turn is a lock that a goroutine holds while it changes the daemon.
	turn chan struct{}
	// damaged is the error from reading the record. If it is not nil, the driver changes
	// nothing.
	damaged error
	closed  atomic.Bool
	// mayLeaveMail is the last argument of AllowQueuedMail.
	mayLeaveMail atomic.Bool

	mu     sync.Mutex
	record record
}

var (
	_ daemon.Driver       = (*Driver)(nil)
	_ daemon.SessionEnder = (*Driver)(nil)
	_ daemon.QueueGuard   = (*Driver)(nil)
)

// New returns a driver that continues to manage the daemon of an earlier driver
// with the same folder. Only one driver at a time may use a folder.
func New(c Config, r Runner) (*Driver, error) {
	// Daemons that run as other users need access to the folder.
	if err := os.MkdirAll(c.Control.Spec.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", c.Control.Spec.Name, err)
	}
	d := &Driver{runner: r, config: c, control: c.Control, turn: make(chan struct{}, 1)}
	d.damaged = d.control.ReadRecord(&d.record)
	return d, nil
}

// Set changes the daemon's services.
func (d *Driver) Set(ctx context.Context, want daemon.Set) error {
	return d.change(ctx, func() error { return d.set(ctx, want) })
}

// Replace starts a new instance with the same services to replace the running one. Use
// it to load a new version of the program or its config. Replace does nothing if the
// daemon does not run.
func (d *Driver) Replace(ctx context.Context) error {
	return d.change(ctx, func() error {
		if err := d.finish(ctx, d.current().Want); err != nil {
			return err
		}
		i, runs, err := d.look(ctx, d.current().Serving)
		if err != nil || !runs {
			return err
		}
		if err := d.replaceInstance(ctx, i, i.Services); err != nil {
			return err
		}
		return d.apply(ctx, i.Services)
	})
}

// change calls do. It first waits until no other change is running.
func (d *Driver) change(ctx context.Context, do func() error) error {
	err := d.damaged
	select {
	case <-ctx.Done():
		err = context.Cause(ctx)
	case d.turn <- struct{}{}:
		defer func() { <-d.turn }()
		if d.closed.Load() {
			err = daemon.ErrClosed
		}
		if err == nil {
			err = do()
		}
	}
	if err != nil {
		return fmt.Errorf("daemon %s: %w", d.control.Spec.Name, err)
	}
	return nil
}

func (d *Driver) set(ctx context.Context, want daemon.Set) error {
	if err := d.control.Spec.CheckSet(want); err != nil {
		return err
	}
	open := slices.DeleteFunc(d.control.Spec.Names(), func(name string) bool { return want[name] != daemon.Open })
	if !want.Runs() {
		return d.stop(ctx)
	}
	if err := d.finish(ctx, want); err != nil {
		return err
	}
	i, runs, err := d.look(ctx, d.current().Serving)
	if err == nil && !runs {
		i, runs, err = d.takeOver(ctx)
	}
	onlyTakesOver := want[daemon.Idle] == daemon.Open
	switch {
	case err != nil:
		return err
	case onlyTakesOver && !runs:
		return nil
	case !runs:
		err = d.startAgain(ctx, open)
	case !onlyTakesOver && !d.fits(i, want):
		err = d.replaceInstance(ctx, i, open)
	}
	if err == nil && !onlyTakesOver {
		err = d.apply(ctx, open)
	}
	if r := d.current(); err == nil && !maps.Equal(r.Want, want) {
		r.Want = maps.Clone(want)
		err = d.put(r)
	}
	return err
}

// takeOver finds an instance that this driver did not start, and writes it to
// the record. It does not change the daemon.
func (d *Driver) takeOver(ctx context.Context) (Instance, bool, error) {
	r := d.current()
	found, err := d.find(ctx, r.Serving)
	if found == nil || err != nil {
		return Instance{}, false, err
	}
	if found.Started.IsZero() {
		found.Started = time.Now().UTC() // the process is unknown, and so is its start time
	}
	r.Serving = found
	return *found, true, d.put(r)
}

// EndSessions runs the command `end_sessions`.
func (d *Driver) EndSessions(ctx context.Context, service string, most int) error {
	i := d.current().Serving
	if i == nil {
		return nil
	}
	if err := d.control.End(ctx, service, most, i.env()...); err != nil {
		return fmt.Errorf("daemon %s: end sessions of %s: %w", d.control.Spec.Name, service, err)
	}
	return nil
}

// Serving returns the instance that serves or served last, or nil. The caller must not
// change it.
func (d *Driver) Serving() *Instance { return d.current().Serving }

// Close releases the driver's resources. The daemon keeps running.
func (d *Driver) Close() error {
	d.closed.Store(true)
	return nil
}
