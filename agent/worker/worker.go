// Package worker brings one daemon to its goal, and probes its services. Each step observes the daemon,
// lets package decide choose, and acts. A worker gets its driver, its goals and its monitor in a Config.
// It must not know the agent, the members, or any one watcher or mail server.
//
// Begin reading at Worker.Step.
package worker

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/decide"
	"roster/agent/health/monitor"
	"roster/agent/health/probe"
	"roster/agent/host/formerunit"
	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
	"roster/agent/mailserver"
	"roster/agent/measure"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

const (
	// shortestPause is the minimum pause between two steps. It prevents a busy loop.
	shortestPause = 10 * time.Millisecond
	// followEndFor is how long steps follow each other quickly after a process has ended.
	followEndFor = 10 * time.Second
	// lookAtStoppedEvery is the longest pause while others wait for news of a daemon without work.
	// The host's sendmail adds to its queue at any time, and the node looks safe to remove until
	// that is counted.
	lookAtStoppedEvery = 2 * time.Second
	// slowPhase is how long a phase of a step may take without a warning.
	slowPhase = 30 * time.Second
)

// errSuperseded means that the goal has changed.
var errSuperseded = errors.New("a newer set asks for something else")

// Worker brings one daemon to the state that the held set asks for. Each step observes
// the daemon again, and does not assume that earlier steps succeeded.
type Worker struct {
	host     *Host
	name     string
	mode     v1.ChangeMode
	software daemon.Software
	services []*service
	driver   daemon.Driver
	builtin  bool // the config names the builtin driver
	server   mailserver.Server
	prober   *probe.Prober
	meter    *measure.Meter
	spec     daemon.Spec
	watchers *watch.List
	state    *State
	health   *monitor.Daemon
	gate     *monitor.Gatekeeper
	// stepWanted asks for a step with new probes. The worker calls the function after that step.
	stepWanted chan func()
	// drains has the start of each drain, so that a restarted agent continues them.
	drains *jsonfile.Map[drainStart]
	// unmanaged is set if the daemon last ran without Roster.
	unmanaged mark
	// keptMail and deliversSince are as in decide.Daemon.
	keptMail      mark
	deliversSince time.Time
	// idle is nil unless the operator's check may run on the stopped daemon.
	idle *IdleRuns
	// formerUnit ran the daemon before the agent did, or is nil. withoutHeader is takeover.WithoutHeader.
	formerUnit    *formerunit.Unit
	withoutHeader procfs.ID

	// goal is the goal of the last step.
	goal  decide.Goal
	retry retry
	signs hangSigns
	// savedFailure is the content of the StartFailureFile, or nil before the first step.
	savedFailure *diagnosis.Text
	// progress follows the process while it starts.
	progress procwatch.Progress
	// process is the daemon's process at the last step. queued is the last count of its messages.
	process processState
	queued  *uint32
	// successor is the last process that the driver has put in the place of a serving one by itself, or 0.
	successor int64
	// quickCountsUntil is when the driver must count the messages itself again.
	quickCountsUntil time.Time
	counts           *Counts
	// unseen is true while the driver cannot observe the daemon.
	unseen bool
	// emptied is decide.Emptied for the last observation of a running daemon.
	emptied bool
	// end is closed when the process that was last seen alive ends. It may be nil. endTime is
	// when such a process last ended.
	end     <-chan struct{}
	endTime time.Time
}

// New returns the worker of a daemon, and gives the daemon's checks to the monitor. It starts nothing.
func New(cfg Config) (*Worker, error) {
	d, spec, host := cfg.Daemon, cfg.Spec, cfg.Host
	w := &Worker{
		host: host, name: spec.Name, spec: spec, mode: cfg.Mode, builtin: d.GetDriver() == config.DriverBuiltin,
		driver: cfg.Driver, software: cfg.Software, server: cfg.Server, prober: cfg.Prober,
		meter: cfg.Meter, counts: cfg.Counts, watchers: cfg.Watchers,
		state: host.States[spec.Name], health: host.Monitor.Daemon(spec.Name), stepWanted: make(chan func()),
		drains:    jsonfile.ReadMap[drainStart](filepath.Join(spec.Dir, "drains"), host.Log),
		unmanaged: readMark(filepath.Join(spec.Dir, "unmanaged")),
		keptMail:  readMark(filepath.Join(spec.Dir, "kept-mail")),
	}
	w.beginTakeover(d, spec)
	w.gate = &monitor.Gatekeeper{Daemon: w.health, TellsBalancers: host.TellsBalancers, Logger: host.Log}
	w.gate.Gate, _ = w.driver.(gate.Refuser)
	w.gate.Goal = func() (decide.Goal, context.Context) { return host.Goals.GoalOf(w.name) }
	for _, c := range spec.Services {
		w.services = append(w.services, &service{
			host: host, watchers: w.watchers, prober: w.prober, server: w.server,
			claim: c, name: c.GetName(), health: host.Monitor.Service(c.GetName()),
		})
	}
	if err := w.openCheck(d, spec); err != nil {
		return nil, err
	}
	if err := w.openParts(d, spec); err != nil {
		return nil, err
	}
	return w, nil
}

// Start starts the goroutines of the daemon. They end with ctx.
func (w *Worker) Start(ctx context.Context, wait *sync.WaitGroup) {
	for _, s := range w.services {
		last := s.health.LastProbe()
		// An observer's new service has no clients to keep, and a pool may take it once it is ready.
		isNew := w.host.Observes && last.GetState() == v1.ServiceState_SERVICE_STATE_UNSPECIFIED
		s.resetProbes(decide.HadAnswered(last) && !isNew)
		wait.Go(func() { w.endSickSessions(ctx, s) })
		wait.Go(func() { w.followSessionOrders(ctx, s) })
	}
	wait.Go(func() { w.run(ctx) })
	if w.host.Probe == nil { // otherwise the host is simulated
		wait.Go(func() { w.meter.Run(ctx) })
	}
	wait.Go(func() { w.health.RunChecks(ctx) })
	wait.Go(func() { w.gate.Run(ctx) })
	w.watchers.Start(ctx, wait)
}

// Close closes the driver.
func (w *Worker) Close() error { return w.driver.Close() }

// run calls Step repeatedly until ctx ends.
func (w *Worker) run(ctx context.Context) {
	var afterStep func()
	for ctx.Err() == nil {
		goal, current := w.host.Goals.GoalOf(w.name)
		stepCtx, cancel := context.WithCancelCause(ctx)
		stop := context.AfterFunc(current, func() { cancel(errSuperseded) })
		pause := w.Step(stepCtx, goal)
		stop()
		cancel(nil)
		if afterStep != nil {
			afterStep()
		}
		if goal.WantsNothing() && watch.HasLocalQueue(w.spec) {
			pause = min(pause, lookAtStoppedEvery)
		}
		if w.watchers.WatchesStopped() && !w.process.runs {
			pause = min(pause, lookAtStoppedEvery)
		}
		if w.idle != nil && w.idle.Get().AwaitsStart(time.Now()) {
			pause = min(pause, lookAtStoppedEvery)
		}
		// The driver may say that the daemon runs although its process has ended: systemd needs
		// a moment to stop or restart the unit.
		if since := time.Since(w.endTime); w.process.runs && since < followEndFor {
			pause = min(pause, max(decide.QuickProbe, since/4))
		}
		afterStep = w.sleep(ctx, current, max(pause, shortestPause))
	}
}

// Step observes the daemon, decides, and acts. It returns the pause until the next step. Calls must not overlap.
func (w *Worker) Step(ctx context.Context, goal decide.Goal) time.Duration {
	for _, s := range w.services {
		defer s.dropEarly()
	}
	facts := w.observe(ctx, goal)
	if !facts.Unseen {
		w.claimHeader(facts.Seen.TakesHeader)
	}
	w.followOwner(ctx, &facts)
	plan := decide.Step(facts)
	w.health.PutActivity(activityOf(facts, plan))
	w.saveStartFailure()
	return w.act(ctx, goal, facts, plan)
}

// warnIfSlow logs a warning unless done is called within slowPhase. The worker reports nothing
// while it waits, so only the log can say why a start or a stop does not end.
func (w *Worker) warnIfSlow(phase string) (done func() bool) {
	return time.AfterFunc(slowPhase, func() {
		w.host.Log.Warn("still waiting for the daemon", "daemon", w.name, "phase", phase, "waited", slowPhase)
	}).Stop
}

// sleep waits for the pause, or for a reason to take the next step sooner. current ends with the goal.
// It returns the function from stepWanted, or nil.
func (w *Worker) sleep(ctx, current context.Context, pause time.Duration) (afterStep func()) {
	over := time.After(pause)
	var look <-chan time.Time
	// A builtin daemon is a part of the agent, so it cannot hang alone.
	if !w.builtin && slices.ContainsFunc(w.services, (*service).serves) {
		look = time.After(w.host.Ticks.Until(lookEvery))
	}
	for {
		select {
		case <-ctx.Done():
		case <-current.Done():
		case <-w.state.changed:
		case <-over:
		case afterStep = <-w.stepWanted:
			probeNow(w.services)
		case <-w.end:
			w.end, w.endTime = nil, time.Now()
			probeNow(w.services)
		case <-look:
			look = time.After(w.host.Ticks.Until(lookEvery))
			if w.host.Probe != nil || !w.signs.look(w.process.pid, w.services) {
				continue
			}
			probeNow(w.services)
		}
		return afterStep
	}
}
