package agent

import (
	"cmp"
	"context"
	"math"
	"path/filepath"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/preset"
	"roster/agent/daemon/procfs"
	"roster/agent/daemon/stalwart"
	"roster/agent/internal/pidwatch"
	"roster/agent/internal/queue"
	"roster/agent/internal/versions"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// permitEvery is the longest pause of a worker whose Stalwart is stopped. Other nodes may wait
// until it has seen a new program.
const permitEvery = 2 * time.Second

// daemonWatch has the parts of a worker that report on the whole daemon. The zero value reports nothing.
type daemonWatch struct {
	spec     daemon.Spec
	versions *versions.Watch
	// ports finds the process if the driver does not know it.
	ports    pidwatch.Search
	listener procfs.ID
	// writesConfig is true if a change of the services may write the daemon's config files.
	writesConfig bool
	// permit is nil unless the daemon is a Stalwart whose store may be shared. configSeries is the
	// series that can read its config, if the driver knows it.
	permit       *versions.Permit
	configSeries string
	refused      bool
	// queue is nil unless the daemon has a queue on this host.
	queue *queue.Keeper
}

// watchDaemon prepares the reports on a daemon. It returns the spec for the driver.
func (w *worker) watchDaemon(d *filev1.DaemonConfig, spec daemon.Spec) daemon.Spec {
	if w.driver != nil || d.GetDriver() == DriverBuiltin {
		return spec // it is part of the agent's own program
	}
	runner := command.Runner{Spec: spec, Env: d.GetProcess().GetEnv()}
	if d.GetDriver() == DriverExec {
		runner.Env, runner.PassEnv = d.GetExec().GetEnv(), d.GetExec().GetPassEnv()
	}
	w.spec, w.versions = spec, versions.New(versionsConfig(d, runner))
	w.writesConfig = len(commands(d)["apply"]) > 0 || d.GetDriver() == DriverStalwart
	software := cmp.Or(d.GetPreset(), w.name)
	if d.GetStalwart() != nil {
		software = DriverStalwart
		if w.watchStore(d) {
			spec.MayStart = w.mayStart
		}
	}
	if w.hasLocalQueue() {
		w.queue = queue.New(queue.Config{
			Runner: runner, Flush: d.GetFlushQueue(), List: d.GetListQueue(), Move: d.GetMoveQueue(), Postfix: preset.PostfixFolder(d),
			Logger: w.a.log.With("daemon", w.name),
			Report: func(s *v1.QueueSummary, p *v1.QueueMoveProgress) {
				w.a.reports.putDaemon(w.name, func(r *v1.DaemonReport) { r.Queue, r.Move = s, p })
			},
		})
	}
	w.a.reports.putDaemon(w.name, func(r *v1.DaemonReport) { r.Software, r.MovesQueue = software, w.queue != nil && w.queue.Moves() })
	return spec
}

func versionsConfig(d *filev1.DaemonConfig, runner command.Runner) versions.Config {
	c := versions.Config{
		Runner: runner, Command: d.GetVersion(), Files: d.GetConfigFiles(), Names: preset.Executables(d),
		Reloaded: versions.Reloads(runner, d.GetPreset(), d.GetSystemd().GetUnit()),
	}
	for i, word := range d.GetProcess().GetArgv() {
		if i == 0 || filepath.IsAbs(word) {
			c.Scripts = append(c.Scripts, word)
		}
	}
	if d.GetPreset() == "radicale" {
		c.Scripts = append(c.Scripts, "radicale")
	}
	s := d.GetStalwart()
	if s == nil {
		return c
	}
	if len(c.Command) == 0 {
		c.Command = []string{versions.Placeholder, "--version"}
	}
	if len(c.Files) == 0 && s.GetConfig() != "" {
		c.Files = []string{s.GetConfig()}
	}
	program := cmp.Or(s.GetProgram(), DriverStalwart)
	if d.GetDriver() == DriverStalwart {
		c.Program, c.Runner.Env = program, s.GetEnv()
	} else {
		c.Names, c.FirstProgram = []string{filepath.Base(program)}, program
	}
	return c
}

// watchStore reads the permit of a Stalwart. It returns false if no other node can use its store.
func (w *worker) watchStore(d *filev1.DaemonConfig) bool {
	shared := d.GetStorage() != localStorage
	if facts, err := stalwart.ReadFacts(d.GetStalwart().GetConfig()); err == nil && d.GetDriver() == DriverStalwart {
		shared, w.configSeries = facts.SharedStore, facts.Series()
	}
	if !shared {
		return false
	}
	store := ""
	if isSharedStorage(d.GetStorage()) {
		store = d.GetStorage()
	}
	w.permit = versions.NewPermit(w.spec.Dir, store, func(use *v1.StoreUse) {
		w.a.reports.putDaemon(w.name, func(r *v1.DaemonReport) { r.StoreUse = use })
	})
	return true
}

// mayStart implements daemon.Spec.MayStart.
func (w *worker) mayStart(ctx context.Context, replaces bool) error {
	series := cmp.Or(versions.Series(w.versions.DiskVersion(ctx)), w.configSeries)
	if ctx.Err() != nil {
		return context.Cause(ctx) // the program could not answer
	}
	return w.permit.MayStart(ctx, series, replaces)
}

// reportVersions reports the versions of the daemon, and keeps its permit up to date. Only the
// worker may call it, so that no start is under way when a permit is given up.
func (w *worker) reportVersions(ctx context.Context, seen daemon.Observation) {
	if w.versions == nil {
		return
	}
	moves := w.queue != nil && w.queue.Changing()
	is := w.versions.Look(ctx, seen.Running || seen.Adoptable, !moves, func(yield func(int) bool) {
		if !yield(int(seen.PID)) {
			return
		}
		if !w.listener.Alive() {
			w.listener = w.ports.Listener(w.spec)
		}
		yield(w.listener.PID)
	})
	if ctx.Err() != nil {
		return
	}
	moves = moves || w.queue != nil && w.queue.Changing()
	w.a.reports.putDaemon(w.name, func(r *v1.DaemonReport) {
		r.Running, r.Version, r.VersionError, r.DiskVersion = is.GetRunning(), is.GetVersion(), is.GetVersionError(), is.GetDiskVersion()
		if r.ProgramChanged = is.GetProgramChanged(); !moves {
			r.ChangedConfig = is.GetChangedConfig()
		}
	})
	if w.permit == nil {
		return
	}
	if is.GetRunning() {
		w.permit.Runs(versions.Series(is.GetVersion()), w.configSeries)
	} else if !seen.Unfinished {
		w.permit.Stopped(versions.Series(is.GetDiskVersion()))
	}
	allowed := w.permit.Allowed()
	if w.refused && allowed && w.retry.why != "" {
		w.retry.reset()
	}
	w.refused = !allowed
}

// pauseForPermit returns the longest pause until the next step.
func (w *worker) pauseForPermit() time.Duration {
	if w.permit != nil && w.process == (processID{}) {
		return permitEvery
	}
	return math.MaxInt64
}

// set passes a set to the driver.
func (w *worker) set(ctx context.Context, want daemon.Set) (err error) {
	if !w.writesConfig {
		return w.driver.Set(ctx, want)
	}
	w.versions.OwnChange(func() { err = w.driver.Set(ctx, want) })
	return err
}

// tellQueue tells the keeper of the queue what the daemon does.
func (w *worker) tellQueue(t task, seen daemon.Observation, all choices) {
	if w.queue == nil {
		return
	}
	s := queue.State{Running: seen.Running, Queued: seen.Queued}
	for _, one := range slices.DeleteFunc(slices.Clone(w.services), func(s *service) bool { return !s.claim.GetLocalQueue() }) {
		c, asked := all[one.name], t.Services[one.name]
		s.Drains = s.Drains || c.drains
		s.Open = s.Open || c.mode == daemon.Open
		s.Serves = s.Serves || c.mode == daemon.Open && !c.drains && asked.Blocked.Why == ""
		s.Frozen = cmp.Or(s.Frozen, asked.Blocked.Why)
	}
	s.Drains = s.Drains && !s.Serves
	w.queue.Observe(s)
}

// hear passes on the parts of an acknowledgement that are about the whole daemon.
func (w *worker) hear(ack *v1.HeartbeatAck) {
	if w.permit != nil {
		w.permit.Hear(ack)
	}
	if order := ack.GetQueueMove(); w.queue != nil && ack.GetHasLeader() { // other members may have an old state
		if order.GetDaemon() != w.name {
			order = nil
		}
		w.queue.Follow(order)
	}
}
