// Package exec is a driver that runs a daemon with the operator's own scripts:
// start, stop, status, and commands for a running daemon. The status script
// reports whether the daemon runs. If it reports "not running" only for a
// moment, as during a reload, the driver restarts nothing.
//
// Package supervisor decides when the scripts run. The driver must not know
// members, assignments or probes. Begin reading at New. All methods are safe
// for concurrent use. Linux only.
package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/supervisor"
	"roster/agent/host/procwatch"
	"roster/proto/pause"
)

// Driver runs one daemon.
type Driver struct {
	*supervisor.Driver
	runner *runner
}

var (
	_ daemon.Driver       = (*Driver)(nil)
	_ daemon.Watcher      = (*Driver)(nil)
	_ daemon.SessionEnder = (*Driver)(nil)
)

// New returns a driver that continues to manage the daemon that an earlier
// driver with the same folder started. Only one driver at a time may use a
// folder.
func New(spec daemon.Spec, s Scripts) (*Driver, error) {
	if err := s.Check().Err(); err != nil {
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	commands := command.Runner{Spec: spec, Env: s.Env, PassEnv: s.PassEnv, Within: cmp.Or(s.GetAnswerWithin().AsDuration(), DefaultAnswerWithin)}
	r := &runner{scripts: s, commands: commands, busy: make(chan struct{}, 1)}
	d, err := supervisor.New(supervisor.Config{
		Control: command.Control{Runner: commands, Commands: s},
		Overlap: s.Overlap,
	}, r)
	return &Driver{Driver: d, runner: r}, err
}

// Observe returns the state of the daemon that runs, or that could be taken
// over.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.Driver.Observe(ctx)
	d.runner.watch.Follow(d.runner.commands.Spec, o)
	if o.Running && o.Detail == "" {
		o.Detail = d.runner.history().ignoredStatusReason
	}
	return o, err
}

// Ended returns a channel that is closed when the process that was last observed ends.
func (d *Driver) Ended() <-chan struct{} { return d.runner.watch.Ended() }

// Close releases the driver's resources. The daemon keeps running.
func (d *Driver) Close() error {
	d.runner.watch.Close()
	return d.Driver.Close()
}

// runner starts and stops instances with scripts.
type runner struct {
	scripts  Scripts
	commands command.Runner
	// busy has one element while a script changes the daemon.
	busy  chan struct{}
	watch procwatch.End

	mu   sync.Mutex
	seen statusHistory
}

const (
	// recheckDelay is the pause after which the status script must report "not
	// running" a second time.
	recheckDelay = time.Second
	// recheckEnded replaces recheckDelay if the daemon's process has ended too.
	recheckEnded = 100 * time.Millisecond
	// settleWithin is how long the status script may still report the old state
	// after a start or stop.
	settleWithin = 5 * time.Second
)

// errRuns means that Start found the daemon already running. The next Set takes the
// daemon over.
var errRuns = errors.New("`status` said that the daemon does not run, and now says that it does: nothing was started")

// Start runs the start script. It saves the record first, so that the next
// agent knows about the daemon if this one dies.
func (r *runner) Start(ctx context.Context, i supervisor.Instance, save func(supervisor.Instance) error) error {
	if _, runs, err := r.confirmedStatus(ctx, i); err != nil {
		return err
	} else if runs {
		return errRuns
	}
	if err := r.commands.RotateLog(); err != nil {
		return err
	}
	i.Started = time.Now().UTC()
	if err := save(i); err != nil {
		return err
	}
	r.updateHistory(func(m *statusHistory) { m.stopped = "" })
	if err := r.change(ctx, r.scripts.Start, cmp.Or(r.scripts.GetStartWithin().AsDuration(), DefaultStartWithin), i); err != nil {
		return err
	}
	return r.awaitStatus(ctx, i, true, r.scripts.Start[0])
}

// End runs the stop script.
func (r *runner) End(ctx context.Context, i supervisor.Instance) error {
	if _, runs, err := r.Look(ctx, i); err != nil || !runs {
		return err
	}
	if err := r.change(ctx, r.scripts.Stop, cmp.Or(r.scripts.GetStopWithin().AsDuration(), DefaultStopWithin), i); err != nil {
		return err
	}
	if err := r.awaitStatus(ctx, i, false, r.scripts.Stop[0]); err != nil {
		return err
	}
	r.updateHistory(func(m *statusHistory) { m.stopped, m.ignoredStatusReason = i.Name, "" })
	return nil
}

// awaitStatus waits until the status script reports the wanted state.
func (r *runner) awaitStatus(ctx context.Context, i supervisor.Instance, want bool, script string) error {
	for deadline := time.Now().Add(settleWithin); ; {
		_, runs, err := r.status(ctx, i)
		if err == nil && runs == want {
			return nil
		}
		if err == nil && want {
			err = errors.New("`status` says that the daemon does not run")
		} else if err == nil {
			err = errors.New("`status` says that the daemon still runs")
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("script %s ended, but %w; see %s", script, err, r.commands.LogPath())
		}
		if !pause.For(ctx, 50*time.Millisecond) {
			return context.Cause(ctx)
		}
	}
}

// change runs a script that starts or stops the daemon. The script continues if
// ctx ends, because a half-finished start is harder to repair than a complete
// one. The next change waits for it.
func (r *runner) change(ctx context.Context, argv []string, within time.Duration, i supervisor.Instance) error {
	select {
	case r.busy <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	done := make(chan error, 1)
	go func() {
		defer func() { <-r.busy }()
		commands := r.commands
		commands.Within = within
		done <- commands.Run(context.WithoutCancel(ctx), argv, "ROSTER_INSTANCE="+i.Name, command.ServicesVariable(i.Services))
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// EndLeftovers does nothing, because the stop script must end all processes.
func (r *runner) EndLeftovers(context.Context, supervisor.Instance) {}
