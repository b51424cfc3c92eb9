package agent

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/decide"
	"roster/agent/internal/jsonfile"
	"roster/internal/diagnosis"
	"roster/proto/pause"
)

// warnCheckStarts is the code of the warning that the operator's check has started its stopped daemon.
const warnCheckStarts = "CHECK_STARTS_DAEMON"

var errCheckStarts = errors.New("it starts the daemon")

// idleRuns keeps the decide.IdleRuns of a daemon in a file. Its methods are safe for concurrent use.
type idleRuns struct {
	path string
	log  *slog.Logger

	mu sync.Mutex
	is decide.IdleRuns
}

func idleRunsPath(dir string) string { return filepath.Join(dir, "idle-check.json") }

// readIdleRuns reads the record in the folder of a daemon. It begins a new one if the command has changed.
func readIdleRuns(dir, command string, log *slog.Logger) *idleRuns {
	r := &idleRuns{path: idleRunsPath(dir), log: log}
	if err := jsonfile.Read(r.path, &r.is); err != nil {
		log.Warn("cannot read whether the check starts its daemon", "error", err)
	}
	if r.is.Command != command {
		r.is = decide.IdleRuns{Command: command, Stray: r.is.Stray, StrayPID: r.is.StrayPID}
	}
	if r.is.First.Ended.IsZero() {
		r.is.First.Ended = r.is.First.Began // the last agent process was killed during that run
	}
	return r
}

func (r *idleRuns) get() decide.IdleRuns {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.is
}

// update changes the record, and returns the new one.
func (r *idleRuns) update(change func(decide.IdleRuns) decide.IdleRuns) decide.IdleRuns {
	r.mu.Lock()
	defer r.mu.Unlock()
	was := r.is
	if r.is = change(was); r.is.Stored() != was.Stored() {
		if err := jsonfile.Write(r.path, r.is); err != nil {
			r.log.Warn("cannot save whether the check starts its daemon", "error", err)
		}
	}
	return r.is
}

// warning returns an error if the command has started its daemon.
func (r *idleRuns) warning(daemon string) error {
	if !r.get().StartsDaemon {
		return nil
	}
	return diagnosis.Errorf("its check command has started the stopped daemon %s, so it no longer runs while that is stopped; "+
		"fix: write `when_stopped: false` under `check`, or let the command start nothing with ROSTER_READ_ONLY=1 and remove %s. Then restart the agent",
		daemon, r.path)
}

// runIdle runs the command on the stopped daemon, and records when it ran.
func (w *worker) runIdle(ctx context.Context, command func(context.Context) error) error {
	if w.idle.get().StartsDaemon {
		return errCheckStarts
	}
	run := decide.Run{Began: time.Now()}
	record := func(r decide.IdleRuns) decide.IdleRuns { return r.WithRun(run) }
	isFirst := w.idle.update(record).First == run
	err := command(ctx)
	run.Ended = time.Now()
	run.LeftProcess = isFirst && w.a.cfg.Host == nil && checkLeftProcess(run.Began)
	w.idle.update(func(r decide.IdleRuns) decide.IdleRuns { return r.WithEnd(run) })
	return err
}

// awaitIdle returns when the worker has looked at the daemon again, and a command may run on it.
func (w *worker) awaitIdle(ctx context.Context) {
	w.awaitStep(ctx)
	if wait := time.Until(w.idle.get().NotBefore); wait > 0 && pause.For(ctx, wait) {
		w.awaitStep(ctx)
	}
}

// withStray adds to the facts whether the operator's check has started the daemon.
func (w *worker) withStray(d decide.Daemon) decide.Daemon {
	if w.idle == nil {
		return d
	}
	was := w.idle.get()
	is := w.idle.update(func(r decide.IdleRuns) decide.IdleRuns {
		return r.After(d, func() decide.Start { return w.startOf(d.Seen) })
	})
	if is.StartsDaemon && !was.StartsDaemon {
		w.a.log.Warn("the check command has started the stopped daemon", "daemon", w.name, "pid", d.Seen.PID)
		w.health.EndIdleCheck()
	}
	d.Stray = is.Stray
	d.Seen.AddAdvice(warnCheckStarts, w.idle.warning(w.name))
	return d
}

func (w *worker) startOf(seen daemon.Observation) decide.Start {
	if w.a.cfg.Host != nil { // a simulated process is not in the kernel's table
		return decide.Start{Time: seen.Started}
	}
	return startOfProcess(w.spec, seen.PID)
}
