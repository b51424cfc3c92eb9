package agent

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/probe"
	v1 "roster/proto/roster/v1"
)

// shortestPause is the minimum pause between two steps. It prevents a busy
// loop.
const shortestPause = 10 * time.Millisecond

// followEndFor is how long steps follow each other quickly after a process has ended.
const followEndFor = 10 * time.Second

// errSuperseded means that the task has changed.
var errSuperseded = errors.New("a newer set asks for something else")

// worker brings one daemon to the state that the held set asks for. Each step observes
// the daemon again, and does not assume that earlier steps succeeded.
type worker struct {
	a        *Agent
	name     string
	mode     v1.ChangeMode
	services []*service
	driver   daemon.Driver
	drains   drains
	meter    *meter
	prober   probe.Prober
	check    *check.Check // nil if there is none
	// stopCheck ends the check and waits for it. It is nil while the check does not run.
	stopCheck func()
	// unmanaged is set if the daemon last ran without Roster.
	unmanaged mark
	// stopsStalwart is true if the daemon is a Stalwart that the agent can stop.
	stopsStalwart bool
	daemonWatch

	// task is the task of the last step.
	task task
	// retry limits how often the driver is asked for the same set of services.
	retry retry
	// wanted is the last set that was passed to the driver. got has the modes that were
	// observed after the last successful Set.
	wanted, got daemon.Set
	// process is the daemon's process at the last step. queued is the number of
	// queued messages at that time.
	process processID
	queued  *uint32
	// end is closed when the process that was last seen alive ends. It may be nil. endTime is
	// when such a process last ended.
	end     <-chan struct{}
	endTime time.Time
	// waiting is how many clients the daemon had not accepted at the last look.
	waiting int
}

// processID identifies one process of a daemon. The zero value means that the daemon
// does not run.
type processID struct {
	pid     int64
	started time.Time
	since   time.Time // when the agent first saw the process
}

// run calls step repeatedly until ctx ends.
func (w *worker) run(ctx context.Context) {
	defer w.runCheck(ctx, false)
	for ctx.Err() == nil {
		t, current := w.a.held.taskOf(w.name)
		stepCtx, cancel := context.WithCancelCause(ctx)
		stop := context.AfterFunc(current, func() { cancel(errSuperseded) })
		pause := w.step(stepCtx, t)
		if t.WantsNothing() && w.hasLocalQueue() {
			pause = min(pause, countIdleEvery)
		}
		pause = min(pause, w.pauseAfterEnd(), w.pauseForPermit())
		stop()
		cancel(nil)
		w.runCheck(ctx, slices.ContainsFunc(w.services, w.isServing))
		w.sleep(ctx, current, max(pause, shortestPause))
	}
}

// sleep waits for the pause, or for a reason to take the next step sooner. current ends with the task.
func (w *worker) sleep(ctx, current context.Context, pause time.Duration) {
	over, changed := time.After(pause), w.a.needs.changed(w.name)
	var look <-chan time.Time
	if w.waiting = 0; slices.ContainsFunc(w.services, w.isServing) {
		look = time.Tick(lookEvery)
	}
	for {
		select {
		case <-ctx.Done():
		case <-current.Done():
		case <-changed:
		case <-over:
		case <-w.end:
			w.end, w.endTime = nil, time.Now()
			w.probeNow()
		case <-look:
			if !w.looksHung() {
				continue
			}
			w.probeNow()
		}
		return
	}
}

func (w *worker) isServing(s *service) bool {
	return w.a.reports.state(s.name) == v1.ServiceState_SERVICE_STATE_SERVING
}

// watchProcess updates w.end after an observation. If the process has ended since, the
// earlier channel stays, and causes the next step.
func (w *worker) watchProcess() {
	if watcher, ok := w.driver.(daemon.Watcher); ok && w.process != (processID{}) {
		if end := watcher.Ended(); end != nil {
			w.end, w.endTime = end, time.Time{}
		}
	}
}

// pauseAfterEnd returns the longest pause until the next step. It is short while the driver
// says that the daemon runs although its process has ended: systemd needs a moment to stop or
// restart the unit.
func (w *worker) pauseAfterEnd() time.Duration {
	if since := time.Since(w.endTime); w.process != (processID{}) && since < followEndFor {
		return max(quickProbe, since/4)
	}
	return math.MaxInt64
}

// probeNow makes the probes of all services due.
func (w *worker) probeNow() {
	for _, s := range w.services {
		s.next = time.Time{}
	}
}

// step observes the daemon, changes it if necessary, and returns the pause
// until the next step.
func (w *worker) step(ctx context.Context, t task) time.Duration {
	if !t.Equal(w.task.Task) {
		w.retry.reset()
	}
	if t.StopsDaemon != w.task.StopsDaemon {
		w.probeNow() // for a new report
	}
	w.task = t
	for _, s := range w.services {
		defer s.dropEarly()
	}
	observed := w.probeEarly(ctx, t)
	seen, err := w.driver.Observe(ctx)
	if observed(); err != nil {
		seen = w.assumeUnchanged(err)
		return w.reportServices(ctx, t, seen, asIs(seen, ""))
	}
	w.meter.observed(seen)
	w.trackProcess(seen)
	w.watchProcess()
	w.trackIdle(seen)
	w.reportVersions(ctx, seen)
	if seen.Running || seen.Adoptable {
		w.a.claimMode(w.name, w.nextChangeMode(seen))
	}
	if !seen.Running {
		w.queued = nil // a single count is enough, since a stopped daemon moves no messages
	} else {
		counted := seen.Queued != nil
		if seen.Queued = w.confirmedQueueLength(seen.Queued); counted && seen.Queued == nil && t.WantsNothing() {
			return 0 // count again, and do not report a drain of an empty queue
		}
	}
	w.recordDrains(t, seen)
	w.watchQuiet(ctx, t, seen)
	all := w.choose(t, seen, time.Now())
	want := all.set()
	w.tellQueue(t, seen, all)
	w.a.needs.put(w.name, seen.Running || seen.Adoptable, want.Runs())
	switch {
	case w.settled(t, seen, want) && !w.unfinished(seen, all) && !startsOrStopsIdle(seen, all):
		w.retry.why = ""
	case w.retry.wait(want) == 0:
		w.change(ctx, t, seen, want)
		return 0
	default:
		seen.AddWarning(warnNotKept, w.notKept(seen, all))
		return min(w.retry.pause(), w.reportServices(ctx, t, seen, all))
	}
	w.endQuietSessions(ctx, t, &seen, all)
	w.endSessions(ctx, t, seen, all)
	return w.reportServices(ctx, t, seen, all)
}

// assumeUnchanged returns an observation for a daemon that could not be observed. It
// assumes that nothing has changed.
func (w *worker) assumeUnchanged(err error) daemon.Observation {
	seen := daemon.Observation{Running: true, PID: w.process.pid, Detail: err.Error(), Services: make(map[string]daemon.Service)}
	seen.AddUnknown(v1.Observed_OBSERVED_UNIT, "", err)
	for _, s := range w.services {
		seen.Services[s.name] = daemon.Service{Mode: daemon.Open}
		if mode, ok := w.got[s.name]; ok {
			seen.Services[s.name] = daemon.Service{Mode: mode}
		}
	}
	return seen
}

// trackProcess updates w.process. It resets the probes if the process has changed, and
// the retry backoff if the process is stable.
func (w *worker) trackProcess(seen daemon.Observation) {
	switch {
	case !seen.Running && !seen.Adoptable:
		if w.process != (processID{}) && w.wanted.Runs() {
			w.a.log.Warn("daemon exited unexpectedly", "daemon", w.name, "pid", w.process.pid, "detail", seen.Detail)
		}
		if w.process != (processID{}) {
			w.resetProbes()
		}
		w.process = processID{}
	case w.process.pid != seen.PID || !w.process.started.Equal(seen.Started) || w.process.since.IsZero():
		w.process = processID{seen.PID, seen.Started, time.Now()}
		w.resetProbes()
	case w.retry.stable():
		w.retry.reset()
	}
}

// resetProbes discards the probe results of an earlier process.
func (w *worker) resetProbes() {
	for _, s := range w.services {
		s.resetProbes()
	}
	w.prober.Forget()
}

// settled reports whether the driver has nothing to do. Some drivers cannot refuse new
// sessions or stop a single service. For them, one successful Set is enough, even if the
// service stays open. The gate can close every port, so a port that is wrongly open
// means that the gate's rules were deleted.
func (w *worker) settled(t task, seen daemon.Observation, want daemon.Set) bool {
	if seen.Adoptable {
		return !t.TakesOver()
	}
	done := seen.Running && w.retry.why == "" && maps.Equal(want, w.wanted)
	for _, s := range w.services {
		is, mode := seen.Services[s.name].Mode, want[s.name]
		gated := w.mode == v1.ChangeMode_CHANGE_MODE_GATE && len(s.claim.GetEndpoints()) > 0
		if is != mode && (is < mode || !done || gated || is != w.got[s.name]) {
			return false
		}
	}
	return true
}

// unfinished reports whether the last attempt at the same set failed or was
// interrupted. Even if all services have the wanted mode, work may be left: a
// record was not written, or an old process did not end.
func (w *worker) unfinished(seen daemon.Observation, all choices) bool {
	for _, c := range all {
		if c.kept {
			return false
		}
	}
	return seen.Unfinished || w.retry.why != "" && maps.Equal(all.set(), w.wanted)
}

// change asks the driver for the wanted set, unless the task has changed.
func (w *worker) change(ctx context.Context, t task, seen daemon.Observation, want daemon.Set) {
	if !seen.Running && !seen.Adoptable && want.Runs() {
		w.a.needs.await(ctx, w.name)
	}
	w.a.refreshFreeze()
	if !w.a.held.isCurrent(w.name, t) {
		return
	}
	if !seen.Running || !maps.Equal(want, w.wanted) {
		w.announce(t, seen, want)
	}
	for _, s := range w.services {
		s.dropEarly() // the change may close its port
	}
	w.retry.tried(want)
	w.wanted = want
	err := w.set(ctx, want)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		w.retry.why = err.Error()
		w.a.log.Warn("daemon could not be changed", "daemon", w.name, "want", want, "error", err)
		return
	}
	w.retry.why = ""
	w.a.log.Info("daemon changed", "daemon", w.name, "want", want, "set", t.version)
	w.probeNow() // the last reports may be outdated
	if after, err := w.driver.Observe(ctx); err == nil {
		w.got = modes(after)
	}
}

// announce reports the services that a change will start, stop or restart. It
// is called before the change.
func (w *worker) announce(t task, seen daemon.Observation, want daemon.Set) {
	restarts := seen.Running && w.nextChangeMode(seen) == v1.ChangeMode_CHANGE_MODE_RESTART && changesProcess(modes(seen), want)
	for _, s := range w.services {
		is := seen.Services[s.name].Mode
		next := &v1.ServiceReport{Detail: seen.Detail}
		s.count(next, seen)
		switch {
		case want[s.name] == daemon.Open && (is != daemon.Open || restarts):
			s.resetProbes()
			next.State = v1.ServiceState_SERVICE_STATE_STARTING
		case want[s.name] == daemon.Absent && is != daemon.Absent:
			next.State, next.Detail = v1.ServiceState_SERVICE_STATE_DRAINING, "it is being stopped"
		case is == daemon.Absent && w.a.reports.state(s.name) == v1.ServiceState_SERVICE_STATE_UNSPECIFIED:
			// The agent has just started. Members store a node's reports only when every
			// service has a state.
			next.State = v1.ServiceState_SERVICE_STATE_STOPPED
		default:
			continue
		}
		w.a.reports.put(t, next)
	}
}
