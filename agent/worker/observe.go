package worker

import (
	"context"
	"slices"
	"time"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// processState is what an observation says about the process of a daemon.
type processState struct {
	// seen is false before the first observation.
	seen, runs bool
	pid        int64
	started    time.Time
}

// observe returns the facts for one step. It changes only what the agent remembers and reports.
func (w *Worker) observe(ctx context.Context, goal decide.Goal) decide.Daemon {
	defer w.warnIfSlow("observe")()
	if !goal.Equal(w.goal) {
		w.retry.reset()
	}
	if goal.StopsDaemon != w.goal.StopsDaemon || goal.KeepsQueue != w.goal.KeepsQueue {
		probeNow(w.services) // for a new report
	}
	for _, s := range w.services {
		if retry := goal.Services[s.name].Retry; !retry.IsZero() && !retry.Equal(w.goal.Services[s.name].Retry) {
			s.retryProbes()
		}
	}
	w.goal = goal
	observed := probeEarly(ctx, goal, w.services)
	seen, err := w.look(ctx)
	if observed(); err == nil {
		w.trackProcess(seen)
		// If the process has ended since, the earlier channel stays, and causes the next step.
		if watcher, ok := w.driver.(daemon.Watcher); ok && w.process.runs {
			if end := watcher.Ended(); end != nil {
				w.end, w.endTime = end, time.Time{}
			}
		}
		w.trackStart()
		w.trackIdle(seen)
		w.trackDrains(ctx, seen)
		if w.watchers.Observe(ctx, &seen, w.retry.Attempt) {
			w.retry.reset()
		}
	}
	if w.hasOutage() {
		w.retry.shorten()
	}
	d := decide.Daemon{
		Goal: goal, Now: time.Now(), Seen: seen, Unseen: err != nil, Mode: w.mode, Observes: w.host.Observes, Unmanaged: w.unmanaged.set,
		Emptied: w.emptied, Need: w.state.need(), Unsafe: w.state.unsafe(), Last: w.retry.Attempt,
	}
	for _, s := range w.services {
		s.start = s.start.After(d, goal.Services[s.name])
		d.Services = append(d.Services, decide.Service{
			Name: s.name, Claim: s.claim, Asked: goal.Services[s.name], Is: seen.Services[s.name], State: s.health.State(), Drain: s.drain.Drain,
			Start: s.start,
		})
	}
	d.Need.CannotStop = w.services[0].claim.GetDriver() == config.DriverExternal
	return w.withKeptQueue(ctx, w.withStray(d))
}

// hasOutage reports whether the members last said that a service of the daemon is ready nowhere.
func (w *Worker) hasOutage() bool {
	ack, _ := w.host.Monitor.LastAck()
	return slices.ContainsFunc(w.services, func(s *service) bool { return slices.Contains(ack.GetOutages(), s.name) })
}

// look asks the driver. After an error, the observation assumes that nothing has changed. A queue
// is empty only after two counts of 0 in a row, because one count can miss a message that moves
// between two folders. A stopped daemon moves no messages.
func (w *Worker) look(ctx context.Context) (daemon.Observation, error) {
	seen, err := w.askDriver(ctx)
	if err != nil {
		if !w.unseen && ctx.Err() == nil {
			w.unseen = true
			w.host.Log.Warn("daemon cannot be observed, and is not changed until it can", "daemon", w.name, "error", err)
		}
		return w.assumeUnchanged(err), err
	}
	w.unseen = false
	w.meter.Observed(seen)
	was := w.queued
	if w.queued = nil; !seen.Running {
		return seen, nil
	}
	w.queued = seen.Queued
	switch empty := seen.Queued != nil && *seen.Queued == 0; {
	case empty && was == nil && w.goal.WantsNothing():
		return w.look(ctx) // so that no drain of an empty queue is reported
	case empty && (was == nil || *was > 0):
		seen.Queued = was
	}
	w.emptied = decide.Emptied(seen)
	return seen, nil
}

func (w *Worker) assumeUnchanged(err error) daemon.Observation {
	why := diagnosis.Of(err)
	seen := daemon.Observation{Running: true, PID: w.process.pid, Detail: why.Cause, Fix: why.Fix, Services: make(map[string]daemon.Service)}
	seen.AddUnknown(v1.Observed_OBSERVED_UNIT, "", err)
	for _, s := range w.services {
		seen.Services[s.name] = daemon.Service{Mode: daemon.Open}
		if mode, ok := w.retry.Got[s.name]; ok {
			seen.Services[s.name] = daemon.Service{Mode: mode}
		}
	}
	return seen
}

// trackProcess updates w.process. It resets the probes if the process has changed, and
// the retry backoff if the process is stable.
func (w *Worker) trackProcess(seen daemon.Observation) {
	was, is := w.process, processState{seen: true}
	if seen.Running || seen.Adoptable {
		is = processState{true, true, seen.PID, seen.Started.UTC()}
	}
	if w.process = is; is == was {
		if is.runs && w.retry.stable() {
			w.retry.reset()
		}
		return
	}
	if was.runs && !is.runs && w.retry.Want.Runs() {
		w.host.Log.Warn("daemon exited unexpectedly", "daemon", w.name, "pid", was.pid, "detail", seen.Detail)
	}
	w.prober.Forget()
	overlapped := w.mode == v1.ChangeMode_CHANGE_MODE_OVERLAP || is.pid == w.successor
	for _, s := range w.services {
		goesOn := is.continues(was, overlapped)
		if s.probes.Answered && !was.seen { // the answer is from the last agent process
			goesOn = s.health.KeepsProcess(is.pid)
		}
		s.resetProbes(s.probes.Answered && goesOn)
	}
}

// continues reports whether the services of an earlier process go on without a start.
func (p processState) continues(was processState, overlapped bool) bool {
	return p.runs && was.runs && (p.pid == was.pid || p.pid == 0 || was.pid == 0 || overlapped)
}

// trackIdle updates w.unmanaged. It also corrects the observation of an idle daemon: a
// service without a port looks open whenever the daemon runs, but is not served then.
func (w *Worker) trackIdle(seen daemon.Observation) {
	if w.process.runs {
		if err := w.unmanaged.put(seen.Adoptable); err != nil {
			w.host.Log.Warn("cannot save whether Roster manages the daemon", "daemon", w.name, "error", err)
		}
	}
	if !seen.Running || w.retry.Want[daemon.Idle] != daemon.Closed || w.retry.Why != "" {
		return
	}
	for _, s := range w.services {
		if len(s.claim.GetEndpoints()) == 0 {
			seen.Services[s.name] = daemon.Service{Sessions: seen.Services[s.name].Sessions}
		}
	}
}
