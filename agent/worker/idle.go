package worker

import (
	"context"
	"errors"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/proto/pause"
)

var errCheckStarts = errors.New("it starts the daemon")

// runIdle runs the command on the stopped daemon, and records when it ran.
func (w *Worker) runIdle(ctx context.Context, command func(context.Context) error) error {
	if w.idle.Get().StartsDaemon {
		return errCheckStarts
	}
	run := decide.Run{Began: time.Now()}
	record := func(r decide.IdleRuns) decide.IdleRuns { return r.WithRun(run) }
	isFirst := w.idle.Update(record).First == run
	err := command(ctx)
	run.Ended = time.Now()
	run.LeftProcess = isFirst && !w.host.Simulated && checkLeftProcess(run.Began)
	w.idle.Update(func(r decide.IdleRuns) decide.IdleRuns { return r.WithEnd(run) })
	return err
}

// awaitIdle returns when the worker has looked at the daemon again, and a command may run on it.
func (w *Worker) awaitIdle(ctx context.Context) {
	w.awaitStep(ctx)
	if wait := time.Until(w.idle.Get().NotBefore); wait > 0 && pause.For(ctx, wait) {
		w.awaitStep(ctx)
	}
}

// withStray adds to the facts whether the operator's check has started the daemon.
func (w *Worker) withStray(d decide.Daemon) decide.Daemon {
	if w.idle == nil {
		return d
	}
	was := w.idle.Get()
	is := w.idle.Update(func(r decide.IdleRuns) decide.IdleRuns {
		return r.After(d, func() decide.Start { return w.startOf(d.Seen) })
	})
	if is.StartsDaemon && !was.StartsDaemon {
		w.host.Log.Warn("the check command has started the stopped daemon", "daemon", w.name, "pid", d.Seen.PID)
		w.health.EndIdleCheck()
	}
	d.Stray = is.Stray
	d.Seen.AddAdvice(WarnCheckStarts, w.idle.Warning(w.name))
	return d
}

func (w *Worker) startOf(seen daemon.Observation) decide.Start {
	if w.host.Simulated { // a simulated process is not in the kernel's table
		return decide.Start{Time: seen.Started}
	}
	return StartOfProcess(w.spec, seen.PID)
}
