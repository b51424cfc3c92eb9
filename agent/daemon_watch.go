package agent

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/procfs"
	"roster/agent/internal/config"
	"roster/agent/internal/decide"
	"roster/agent/internal/health/monitor"
	"roster/agent/internal/host/pidwatch"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/mailserver/known"
	"roster/agent/internal/watch/mailcert"
	"roster/agent/internal/watch/queue"
	"roster/agent/internal/watch/sender"
	"roster/agent/internal/watch/users"
	"roster/agent/internal/watch/versions"
	"roster/agent/internal/watch/versions/dpkg"
	"roster/internal/health"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// daemonWatch reports on a whole daemon: its versions, permit, queue, certificates and sending. Without
// a call of begin, it reports only the last two.
type daemonWatch struct {
	a        *Agent
	spec     daemon.Spec
	health   *monitor.Daemon
	versions *versions.Watch
	// packages is nil without a call of begin.
	packages *dpkg.Hold
	// ports finds the process if the driver does not know it.
	ports    pidwatch.Search
	listener procfs.ID
	// writesConfig is true if a change of the services may write the daemon's config files.
	writesConfig bool
	// permit is nil unless the daemon is one whose versions must not mix on a shared store.
	// configSeries is the series that can read its config, if the driver knows it.
	permit       *versions.Permit
	configSeries string
	refused      bool
	// otherSeries is not nil while the program on disk has another series than the running one.
	otherSeries error
	// queue is nil unless the daemon has a queue on this host.
	queue        *queue.Keeper
	certificates *mailcert.Watch
	// sender is nil unless the daemon can send.
	sender *sender.Watch
	// users is nil unless the daemon can keep each user of a shared store on one node.
	users *users.Keeper
}

// runnerOf returns the runner for the commands that ask a daemon.
func runnerOf(d *filev1.DaemonConfig, spec daemon.Spec) command.Runner {
	return mailserver.Daemon{Config: d, Spec: spec}.Runner()
}

// begin prepares the reports.
func (w *daemonWatch) begin(d *filev1.DaemonConfig, software daemon.Software, server mailserver.Server) {
	w.versions = versions.New(versionsConfig(d, software, server, runnerOf(d, w.spec)))
	w.beginPackages(d.GetSystemd().GetUnit())
	w.writesConfig, w.configSeries = len(config.Commands(d)["apply"]) > 0 || software.Own, software.ConfigSeries
	if software.NeedsPermit && (software.Own || d.GetStorage() != config.LocalStorage) {
		store := ""
		if config.IsSharedStorage(d.GetStorage()) {
			store = d.GetStorage()
		}
		w.permit = versions.NewPermit(w.spec.Dir, store, func(use *v1.StoreUse) {
			w.health.PutReport(func(r *v1.DaemonReport) { r.StoreUse = use })
		})
	}
	w.health.PutReport(func(r *v1.DaemonReport) { r.Software = cmp.Or(software.Name, d.GetPreset(), w.spec.Name) })
}

// beginQueue prepares the keeper of the queue. The config's commands run only for a daemon that is watched.
func (w *daemonWatch) beginQueue(d *filev1.DaemonConfig, software daemon.Software, server mailserver.Server, watched bool) {
	if !hasLocalQueue(w.spec) {
		return
	}
	c := queue.Config{Runner: runnerOf(d, w.spec), Ticks: w.a.ticks, Logger: w.a.log.With("daemon", w.spec.Name)}
	if watched {
		c.Flush, c.List, c.Move = d.GetFlushQueue(), d.GetListQueue(), d.GetMoveQueue()
	}
	if own, has := mailserver.As[mailserver.QueueKeeper](server); has {
		c = own.Queue(c)
	}
	stopsSafely := software.AwaitsDeliveries || d.GetDriver() == DriverBuiltin
	if len(c.List) == 0 && !stopsSafely {
		w.health.PutReport(func(r *v1.DaemonReport) { r.DeliveriesUnknown = true })
	}
	if !watched && len(c.List) == 0 {
		return
	}
	c.Report = func(s *v1.QueueSummary, p *v1.QueueMoveProgress) {
		w.health.PutReport(func(r *v1.DaemonReport) { r.Queue, r.Move = s, p })
	}
	c.ReportFlow = func(f *v1.MailFlow) {
		w.health.PutReport(func(r *v1.DaemonReport) { r.Flow = f })
	}
	c.ReportEntry = func(h *v1.QueueHandover) {
		w.health.PutReport(func(r *v1.DaemonReport) { r.Handover = h })
	}
	w.queue = queue.New(c)
	w.health.PutReport(func(r *v1.DaemonReport) { r.MovesQueue = w.queue.Moves() })
}

func hasLocalQueue(spec daemon.Spec) bool {
	return slices.ContainsFunc(spec.Services, (*v1.ServiceClaim).GetLocalQueue)
}

// run keeps the queue until ctx ends.
func (w *daemonWatch) run(ctx context.Context) {
	if w.queue != nil {
		w.queue.Run(ctx)
	}
}

func versionsConfig(d *filev1.DaemonConfig, software daemon.Software, server mailserver.Server, runner command.Runner) versions.Config {
	clock, _ := mailserver.As[mailserver.ReloadClock](server)
	c := versions.Config{
		Runner: runner, Command: d.GetVersion(), Files: d.GetConfigFiles(), Names: known.Home(d).Executables,
		Reloaded: versions.Reloads(runner, clock, d.GetSystemd().GetUnit()),
	}
	for i, word := range d.GetProcess().GetArgv() {
		if i == 0 || filepath.IsAbs(word) {
			c.Scripts = append(c.Scripts, word)
		}
	}
	c.Scripts = append(c.Scripts, known.Home(d).Scripts...)
	if len(c.Command) == 0 && software.VersionFlag != "" {
		c.Command = []string{versions.Placeholder, software.VersionFlag}
	}
	if len(c.Files) == 0 && software.ConfigFile != "" {
		c.Files = []string{software.ConfigFile}
	}
	if software.Own {
		c.Program, c.Runner.Env = software.Program, software.Env
	} else if software.Program != "" {
		c.Names, c.FirstProgram = []string{filepath.Base(software.Program)}, software.Program
	}
	return c
}

// mayStart implements daemon.Spec.MayStart.
func (w *daemonWatch) mayStart(ctx context.Context, replaces bool) error {
	if w.packages != nil {
		if err := w.packages.Check(ctx, time.Now()); err != nil {
			return err
		}
	}
	if w.permit == nil {
		return nil
	}
	series := cmp.Or(versions.Series(w.versions.DiskVersion(ctx)), w.configSeries)
	if ctx.Err() != nil {
		return context.Cause(ctx) // the program could not answer
	}
	return w.permit.MayStart(ctx, series, replaces)
}

// look reports the versions of the daemon, and keeps its permit up to date. It returns true if a
// start has just become allowed. Only the worker may call it, so that no start is under way when a
// permit is given up.
func (w *daemonWatch) look(ctx context.Context, seen daemon.Observation) (permitted bool) {
	if w.versions == nil {
		return false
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
		return false
	}
	moves = moves || w.queue != nil && w.queue.Changing()
	w.health.PutReport(func(r *v1.DaemonReport) {
		r.Running, r.Version, r.VersionError, r.DiskVersion = is.GetRunning(), is.GetVersion(), is.GetVersionError(), is.GetDiskVersion()
		r.Push = seen.Push
		if r.ProgramChanged = is.GetProgramChanged(); !moves {
			r.ChangedConfig = is.GetChangedConfig()
		}
	})
	if w.permit == nil {
		return false
	}
	if w.otherSeries = nil; is.GetRunning() {
		w.otherSeries = versions.OtherSeries(is.GetVersion(), is.GetDiskVersion())
		w.permit.Runs(versions.Series(is.GetVersion()), w.configSeries)
	} else if !seen.Unfinished {
		w.permit.Stopped(versions.Series(is.GetDiskVersion()))
	}
	allowed := w.permit.Allowed()
	permitted, w.refused = w.refused && allowed, !allowed
	return permitted
}

// change calls set, which passes a set to the driver.
func (w *daemonWatch) change(set func() error) (err error) {
	if !w.writesConfig {
		return set()
	}
	w.versions.OwnChange(func() { err = set() })
	return err
}

// tellQueue tells the keeper of the queue what the daemon does.
func (w *daemonWatch) tellQueue(d decide.Daemon, all decide.Choices) {
	if w.queue == nil {
		return
	}
	s := queue.State{Running: d.Seen.Running, Queued: d.Seen.Queued, Kept: d.Goal.KeepsQueue}
	for _, one := range d.Services {
		if c := all[one.Name]; one.Claim.GetLocalQueue() {
			s.Drains = s.Drains || c.Drains
			s.Open = s.Open || c.Mode == daemon.Open
			s.Serves = s.Serves || c.Accepts() && one.Asked.Blocked.Why == ""
			s.Frozen = cmp.Or(s.Frozen, one.Asked.Blocked.Why)
		}
	}
	s.Drains = s.Drains && !s.Serves
	w.queue.Observe(s)
}

// putDerivedSignal reports a signal that members derive from the report on the daemon. The entry only
// tells them since when it has its value.
func (w *daemonWatch) putDerivedSignal(name string) {
	node := &v1.Node{Claims: w.a.claims, Daemons: []*v1.DaemonReport{w.health.Report()}}
	for _, service := range w.spec.Names() {
		is := slice.Find(health.Describe(node, service).GetSignals(), (*v1.Signal).GetName, name)
		w.a.monitor.Service(service).PutSignal(name, is.GetValue(), "")
	}
}

// hear passes an acknowledgement to the parts that need it.
func (w *daemonWatch) hear(ack *v1.HeartbeatAck) {
	if w.permit != nil {
		w.permit.Hear(ack)
	}
	if w.queue != nil {
		w.queue.Hear(ack)
	}
	if w.users != nil {
		w.users.Hear(ack)
	}
	if w.sender != nil {
		w.sender.Hear(ack)
	}
}
