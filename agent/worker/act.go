package worker

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/mailserver"
	"roster/internal/diagnosis"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// WarnNotKept is the code of the warning that a daemon does not run, although it must.
const WarnNotKept = "KEPT_DAEMON_DOWN"

// act executes a plan, and returns the pause until the next step.
func (w *Worker) act(ctx context.Context, goal decide.Goal, d decide.Daemon, plan decide.Plan) time.Duration {
	if plan.Action != decide.Report {
		w.announceDaemon(d, plan.Choices)
	}
	switch plan.Action {
	case decide.Change:
		w.change(ctx, goal, d, plan.Choices)
		return 0
	case decide.Wait:
		d.Seen.AddWarning(WarnNotKept, w.notKept(d, plan.Choices))
		return min(time.Until(w.retry.NotBefore), outageBackoff, w.report(ctx, goal, d, plan.Choices))
	case decide.Keep:
		w.retry.Why, d.Last.Why = "", ""
		for _, s := range w.services {
			w.probeClients(s, d.Seen, plan.Choices[s.name])
			d.Seen.AddAdvice(WarnDrainIdle, w.endDrainSessions(ctx, s, d.Seen, plan.Choices[s.name]))
		}
	}
	return w.report(ctx, goal, d, plan.Choices)
}

// announceDaemon tells the members, the watchers and the other workers what the daemon does.
func (w *Worker) announceDaemon(d decide.Daemon, all decide.Choices) {
	if w.process.runs {
		w.host.Claims.ClaimMode(w.name, d.ChangeMode())
	}
	w.watchers.Follow(d, all)
	shouldRun := all.Set().Runs()
	fails := d.Seen.Crashed || shouldRun && w.retry.Why != "" && !w.retry.portTaken
	w.state.put(w.process.runs, shouldRun, all.HasWork(), fails && !w.process.runs)
}

// notKept returns an error if an idle daemon could not be started. No service fails then, so
// nothing else would show it.
func (w *Worker) notKept(d decide.Daemon, all decide.Choices) error {
	// An external daemon is kept only because the agent cannot stop it.
	unneeded := d.Need.CannotStop && len(w.state.dependents) == 0
	if all[daemon.Idle].Mode != daemon.Closed || d.Seen.Running || unneeded {
		return nil
	}
	return diagnosis.Errorf("daemon %s does not run, although %s; fix: read its log and repair it; the agent keeps trying to start it",
		w.name, diagnosis.Join(diagnosis.Plain(d.Need.Why), d.Last.Failure(), decide.Detail(d.Seen)))
}

// stillHolds reports whether a plan may be executed. It may not if its goal has changed, or if
// the process that it is for has ended: the driver would start a new one.
func (w *Worker) stillHolds(goal decide.Goal) bool {
	select {
	case <-w.end:
		return false
	default:
	}
	w.host.RefreshFreeze()
	return w.host.Goals.IsCurrent(w.name, goal)
}

// change asks the driver for the chosen set.
func (w *Worker) change(ctx context.Context, goal decide.Goal, d decide.Daemon, all decide.Choices) {
	defer w.warnIfSlow("change")()
	want := all.Set()
	if !w.stillHolds(goal) {
		return
	}
	for i, s := range w.services {
		s.dropEarly() // the change may close its port
		if r := d.Announce(d.Services[i], all); r != nil && (!d.Seen.Running || !maps.Equal(want, w.retry.Want)) {
			if r.GetState() == v1.ServiceState_SERVICE_STATE_STARTING {
				s.resetProbes(false)
			}
			s.put(goal, r, d.Seen)
		}
	}
	w.gate.Update(ctx) // a service that starts gets no clients yet
	if !w.process.runs && want.Runs() && w.state.awaitNeeds(ctx) && !w.stillHolds(goal) {
		return
	}
	if w.idle != nil && !w.process.runs && want.Runs() {
		w.idle.Update(decide.IdleRuns.WithoutRuns) // so that the next agent does not blame the check for this start
	}
	w.retry.tried(want)
	w.beginAttempt(want)
	w.allowQueuedMail(goal.KeepsQueue)
	var err error
	w.watchers.WrapChange(func() { err = w.driver.Set(ctx, want) })
	if ctx.Err() != nil {
		w.dropAttempt()
		return
	}
	if err != nil {
		why := diagnosis.Of(err)
		w.retry.Why, w.retry.Fix, w.retry.portTaken = why.Cause, why.Fix, errors.Is(err, daemon.ErrPortTaken)
		w.host.Log.Warn("daemon could not be changed", "daemon", w.name, "want", want, "error", err)
		return
	}
	w.retry.Why = ""
	w.host.Log.Info("daemon changed", "daemon", w.name, "want", want, "set", goal.Set)
	probeNow(w.services) // the last reports may be outdated
	if after, err := w.driver.Observe(ctx); err == nil {
		w.retry.Got = decide.Modes(after)
		if d.Seen.Running && d.Seen.Unfinished && d.ChangeMode() != v1.ChangeMode_CHANGE_MODE_RESTART {
			w.successor = after.PID
		}
	}
}

// allowQueuedMail tells the driver whether its next change may leave queued mail.
func (w *Worker) allowQueuedMail(allowed bool) {
	if guard, is := mailserver.As[daemon.QueueGuard](w.server); is {
		guard.AllowQueuedMail(allowed)
	}
}

// report reports the state of each service, with a probe if it needs one. It returns the pause
// until the next step.
func (w *Worker) report(ctx context.Context, goal decide.Goal, d decide.Daemon, all decide.Choices) time.Duration {
	pauses := make([]time.Duration, len(w.services))
	var wait sync.WaitGroup
	for i, s := range w.services {
		wait.Go(func() {
			answered := s.probes.Answered
			r, pause := d.Report(d.Services[i], all[s.name], w.host.ProbeInterval)
			if r == nil {
				r, pause = s.probe(ctx, d, d.Services[i], all[s.name], w.software.KeepsBans)
			}
			if s.probes.Answered && !answered {
				s.health.AwaitCheck()
			}
			if pauses[i] = pause; r == nil || ctx.Err() != nil {
				return
			}
			s.probes.Answered = s.probes.Answered && r.GetState() != v1.ServiceState_SERVICE_STATE_STOPPED
			r.QueueKept = s.claim.GetLocalQueue() && d.LeavesMail()
			r.Unplaced = d.Services[i].Asked.Unplaced
			r.DaemonStopped = goal.StopsDaemon && !d.Seen.Running
			r.Detail, r.Diagnosis = diagnosis.Join(decide.Detail(d.Seen), diagnosis.Detail(r)).Fields()
			s.put(goal, r, d.Seen)
		})
	}
	wait.Wait()
	return slices.Min(pauses)
}

const (
	// firstBackoff is the first retry backoff.
	firstBackoff = time.Second
	// LongestBackoff limits the retry backoff.
	LongestBackoff = time.Minute
	// outageBackoff replaces it while clients have no other node.
	outageBackoff = 4 * time.Second
	// stableAfter is how long a daemon must run without a change before the backoff is
	// reset to firstBackoff.
	stableAfter = time.Minute
)

// retry limits how often the driver is asked for the same set of services.
type retry struct {
	decide.Attempt
	tries int
	at    time.Time
	// portTaken is true if the last attempt failed because another program listens.
	portTaken bool
}

// tried counts an attempt and sets the pause before the next one. The pause has random
// jitter, so that many hosts with the same failure do not retry at the same time.
func (r *retry) tried(want daemon.Set) {
	if !maps.Equal(want, r.Want) {
		r.reset()
	}
	wait := pause.Doubled(firstBackoff, LongestBackoff, r.tries)
	r.Want, r.tries, r.at = want, r.tries+1, time.Now()
	r.NotBefore = r.at.Add(wait/2 + pause.Jitter(wait/2))
}

// shorten lets the present pause last at most outageBackoff.
func (r *retry) shorten() {
	if soon := r.at.Add(outageBackoff); soon.Before(r.NotBefore) {
		r.NotBefore = soon
	}
}

// stable reports whether the last attempt succeeded, and was at least stableAfter ago.
func (r *retry) stable() bool { return r.Why == "" && time.Since(r.at) >= stableAfter }

// reset allows the next attempt at once.
func (r *retry) reset() { *r = retry{Want: r.Want, Got: r.Got} }
