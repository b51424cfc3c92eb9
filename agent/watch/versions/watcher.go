package versions

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Kind reports the versions of a daemon. It refuses a start while the daemon's packages are being
// installed, and one that would mix two series on a store.
var Kind = watch.Kind{Open: open}

type watcher struct {
	daemon   watch.Daemon
	versions *Watch
	packages *dpkgHold
	// ports finds the process if the driver does not know it.
	ports    procwatch.Search
	listener procfs.ID
	// permit is nil unless the daemon needs one. refused is true if it allowed no start at the last observation.
	permit  *Permit
	refused bool
	// otherSeries is not nil while the program on disk has another series than the running one.
	otherSeries error
}

var _ interface {
	watch.Listener
	watch.StartGuard
	watch.Observer
	watch.ChangeWrapper
	watch.StopWatcher
} = (*watcher)(nil)

func open(d watch.Daemon) watch.Watcher {
	if !d.Separate {
		return nil
	}
	w := &watcher{daemon: d, versions: New(configOf(d))}
	w.packages = &dpkgHold{Database: dpkgDatabase, Files: w.packagedFiles}
	if d.NeedsPermit() {
		w.permit = NewPermit(d.Spec.Dir, d.SharedStore, func(use *v1.StoreUse) {
			d.Health.PutReport(func(r *v1.DaemonReport) { r.StoreUse = use })
		})
	}
	d.Health.PutReport(func(r *v1.DaemonReport) { r.Software = cmp.Or(d.Software.Name, d.Config.GetPreset(), d.Spec.Name) })
	return w
}

func configOf(d watch.Daemon) Config {
	clock, _ := mailserver.As[ReloadClock](d.Server)
	c := Config{
		Runner: d.Runner(), Command: d.Config.GetVersion(), Files: d.Config.GetConfigFiles(), Names: d.Home.Executables,
		Reloaded: Reloads(d.Runner(), clock, d.Config.GetSystemd().GetUnit()),
	}
	for i, word := range d.Config.GetProcess().GetArgv() {
		if i == 0 || filepath.IsAbs(word) {
			c.Scripts = append(c.Scripts, word)
		}
	}
	c.Scripts = append(c.Scripts, d.Home.Scripts...)
	software := d.Software
	if len(c.Command) == 0 && software.VersionFlag != "" {
		c.Command, c.RunAs = []string{Placeholder, software.VersionFlag}, software.RunAs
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

// packagedFiles returns the files whose packages must be whole before a start.
func (w *watcher) packagedFiles() []string {
	files := w.versions.Programs()
	unit := w.daemon.Config.GetSystemd().GetUnit()
	if template, _, isInstance := strings.Cut(unit, "@"); isInstance {
		unit = template + "@.service"
	}
	if unit != "" { // a spare may never have had a process
		files = append(files, "/usr/lib/systemd/system/"+unit)
	}
	return files
}

func (w *watcher) Hear(ack *v1.HeartbeatAck) {
	if w.permit != nil {
		w.permit.Hear(ack)
	}
}

func (w *watcher) MayStart(ctx context.Context, replaces bool) error {
	if err := w.packages.Check(ctx, time.Now()); err != nil {
		return err
	}
	if w.permit == nil {
		return nil
	}
	series := cmp.Or(Series(w.versions.DiskVersion(ctx)), w.daemon.Software.ConfigSeries)
	if ctx.Err() != nil {
		return context.Cause(ctx) // the program could not answer
	}
	return w.permit.MayStart(ctx, series, replaces)
}

// Observe reports the versions, and keeps the permit up to date.
func (w *watcher) Observe(ctx context.Context, seen *daemon.Observation, last decide.Attempt) (retry bool) {
	is := w.report(ctx, *seen)
	seen.AddAdvice(warnUnknownVersion, unknownVersion(w.daemon.Software, cmp.Or(is.GetVersion(), is.GetDiskVersion())))
	// A crash counts as unfinished until the next change, and a freeze may forbid that for hours.
	if is != nil && w.updatePermit(is, seen.Unfinished && !seen.Crashed) {
		retry = last.Why != "" // the start was refused for lack of a permit
	}
	if w.isJustInstalled(ctx) {
		retry = true
	}
	seen.AddStartFault(w.otherSeries)
	return retry
}

// warnUnknownVersion is the code of the note about a series that the driver was not made for.
const warnUnknownVersion = "UNKNOWN_VERSION"

// unknownVersion returns an error if a version is of a series that the driver does not know.
func unknownVersion(software daemon.Software, version string) error {
	known, series := software.KnownSeries, Series(version)
	if len(known) == 0 || series == "" || slices.Contains(known, series) {
		return nil
	}
	return diagnosis.Errorf("this agent does not know %s %s, only %s, so its checks and changes may be wrong; fix: upgrade Roster, or use a version that it knows",
		software.Name, version, strings.Join(known, " and "))
}

// report reports the versions of the daemon, and returns them. It returns nil if ctx has ended.
func (w *watcher) report(ctx context.Context, seen daemon.Observation) *v1.DaemonReport {
	othersChange := w.daemon.Watchers.ChangesConfig()
	is := w.versions.Look(ctx, seen.Running || seen.Adoptable, !othersChange, func(yield func(int) bool) {
		if !yield(int(seen.PID)) {
			return
		}
		if !w.listener.Alive() {
			w.listener = w.ports.Listener(w.daemon.Spec)
		}
		yield(w.listener.PID)
	})
	if ctx.Err() != nil {
		return nil
	}
	othersChange = othersChange || w.daemon.Watchers.ChangesConfig()
	w.daemon.Health.PutReport(func(r *v1.DaemonReport) {
		r.Running, r.Version, r.VersionError, r.DiskVersion = is.GetRunning(), is.GetVersion(), is.GetVersionError(), is.GetDiskVersion()
		r.Push, r.ProgramChanged = seen.Push, is.GetProgramChanged()
		if !othersChange {
			r.ChangedConfig = is.GetChangedConfig()
		}
	})
	return is
}

// updatePermit reports whether a start has just become allowed. No start may be under way, since
// the permit may be given up.
func (w *watcher) updatePermit(is *v1.DaemonReport, unfinished bool) (permitted bool) {
	if w.permit == nil {
		return false
	}
	w.otherSeries = nil
	if is.GetRunning() {
		w.otherSeries = OtherSeries(is.GetVersion(), is.GetDiskVersion())
		w.permit.Runs(Series(is.GetVersion()), w.daemon.Software.ConfigSeries)
	} else if !unfinished {
		w.permit.Stopped(Series(is.GetDiskVersion()))
	}
	allowed := w.permit.Allowed()
	permitted, w.refused = w.refused && allowed, !allowed
	return permitted
}

// isJustInstalled reports whether the packages that a start has waited for have just become whole.
func (w *watcher) isJustInstalled(ctx context.Context) bool {
	if !w.packages.Began() {
		return false
	}
	return w.packages.Check(ctx, time.Now()) == nil && !w.packages.Began()
}

// WrapChange keeps the driver's own writes from counting as a changed config.
func (w *watcher) WrapChange(change func()) {
	if w.daemon.WritesConfig {
		w.versions.OwnChange(change)
	} else {
		change()
	}
}

// WatchesStopped is true with a permit, since other nodes may wait until that has seen a new program.
// It is also true while a start waits for the package manager.
func (w *watcher) WatchesStopped() bool { return w.permit != nil || w.packages.Began() }
