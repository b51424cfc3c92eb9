// Package versions finds out which version a daemon's process runs, and whether its program or
// config on disk is newer. It also keeps a Stalwart from starting beside another series. It owns
// its records in the daemon's folder, and must not know how a daemon is started. Begin reading at
// Watch.Look. All methods are safe for concurrent use. Linux only.
package versions

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// askAgainAfter is the pause before a version that is unknown is asked for again.
const askAgainAfter = time.Minute

// Config describes one daemon.
type Config struct {
	Runner command.Runner
	// Command prints the version; see Placeholder. It may be empty.
	Command []string
	// RunAs may give Command the daemon's user. It may be nil.
	RunAs func(*exec.Cmd)
	// Program is what a start runs. Empty: the executable of the last process.
	Program string
	// FirstProgram is used instead of the last executable until a process was seen. It may be empty.
	FirstProgram string
	// Scripts are words of the command that starts the daemon. Those that are scripts, or other
	// names of the executable, belong to the program.
	Scripts []string
	// Names are the beginnings of the names that the daemon's executable may have. They tell it
	// from a script or a container engine that starts it. Empty: any name.
	Names []string
	// Files are the patterns of the config files.
	Files []string
	// Reloaded returns when a process last read its config again, or zero. It may be nil.
	Reloaded func(context.Context, procfs.ID) time.Time
}

// Watch watches one daemon.
type Watch struct {
	c  Config
	mu sync.Mutex
	// seen is stored, because a restarted agent cannot see what the files were like at the start.
	seen record
	// disk is the last answer about the program on disk, and running that about the process.
	disk, running answer
	sums          sums
	// ownUntil is when the agent last finished a start. It may change config files until then.
	ownUntil time.Time
}

// record describes the files as the last process has read them.
type record struct {
	Process procfs.ID `json:"process"`
	// Exe is the path of its executable. Contained means that this path is in a container.
	Exe       string `json:"exe"`
	Contained bool   `json:"contained,omitzero"`
	Version   string `json:"version"`
	// Programs has the stamp of each program file, and Files the hash of each config file. The
	// value is empty if the file was already newer when the agent first saw the process.
	Programs map[string]string `json:"programs"`
	Files    map[string]string `json:"files"`
	// Loaded is when the process read Files.
	Loaded time.Time `json:"loaded"`
}

type answer struct {
	version string
	err     error
	// of names the files or the process that it is about.
	of string
	at time.Time
}

func (a answer) holds(of string) bool {
	return !a.at.IsZero() && a.of == of && (a.err == nil || time.Since(a.at) < askAgainAfter)
}

// New returns a watch that continues with the record of an earlier one.
func New(c Config) *Watch {
	w := &Watch{c: c, sums: make(sums)}
	if jsonfile.Read(w.path(), &w.seen) != nil {
		w.seen = record{} // the times of the files decide then
	}
	return w
}

func (w *Watch) path() string { return filepath.Join(w.c.Runner.Spec.Dir, "version.json") }

func (w *Watch) save() {
	_ = jsonfile.Write(w.path(), w.seen) // without it, the times of the files decide
}

// Look returns the fields of a report that are about versions. pids are processes of the running
// daemon, or the ones that started it. Without config, it does not look at config files.
func (w *Watch) Look(ctx context.Context, running, config bool, pids iter.Seq[int]) *v1.DaemonReport {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := &v1.DaemonReport{Running: running}
	found := running && w.follow(pids)
	r.DiskVersion = w.diskVersion(ctx)
	switch {
	case found:
		if r.ProgramChanged = w.programChanged(); config {
			r.ChangedConfig = w.changedConfig(ctx)
		}
		r.Version, r.VersionError = w.runningVersion(ctx, r.GetProgramChanged())
	case running && len(w.c.Command) > 0 && !w.takesProgram():
		// Without a process, only the command can know what runs.
		if time.Since(w.disk.at) > askAgainAfter {
			w.disk = answer{}
		}
		r.Version, r.DiskVersion, r.VersionError = w.diskVersion(ctx), "", errorText(w.disk.err)
	case running:
		r.VersionError = "the agent cannot see the daemon's process; fix: run the agent as root, or give the daemon a command `version` without " + Placeholder
	}
	return r
}

// DiskVersion returns the version that a start would run now, or "" if it is unknown.
func (w *Watch) DiskVersion(ctx context.Context) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.disk = answer{}
	return w.diskVersion(ctx)
}

// follow makes w.seen describe the daemon's process, and reports whether it found one.
func (w *Watch) follow(pids iter.Seq[int]) bool {
	for pid := range pids {
		main, err := procfs.Find(pid)
		if err != nil {
			continue
		}
		p := main
		if !w.isDaemon(p) {
			family := main.Family()
			at := slices.IndexFunc(family, w.isDaemon)
			if at < 0 {
				continue
			}
			p = family[at]
		}
		// A script that starts the program in its own place keeps its id.
		if exe := p.Program(); p != w.seen.Process || exe != w.seen.Exe && !w.renamed(p) {
			w.begin(p, exe)
		}
		return true
	}
	return false
}

// renamed reports whether the process still runs the recorded executable, under another name.
func (w *Watch) renamed(p procfs.ID) bool {
	return stampOf(exeLink(p)) == w.seen.Programs[w.seen.Exe]
}

func (w *Watch) isDaemon(p procfs.ID) bool {
	exe := p.Program()
	return exe != "" && (len(w.c.Names) == 0 || slices.ContainsFunc(w.c.Names, func(name string) bool { return strings.HasPrefix(filepath.Base(exe), name) }))
}

// begin records the files for a process that the agent sees for the first time.
func (w *Watch) begin(p procfs.ID, exe string) {
	began := startOf(p)
	w.seen = record{Process: p, Exe: exe, Contained: contained(p, exe), Programs: make(map[string]string)}
	for _, path := range w.programs() {
		if w.seen.Programs[path] = stampOf(path); path == exe {
			w.seen.Programs[path] = stampOf(exeLink(p))
		} else if changedAfter(path, began) {
			w.seen.Programs[path] = ""
		}
	}
	if w.ownUntil.After(began) {
		began = w.ownUntil
	}
	w.load(began)
}

// Programs returns the known files of the daemon's program, also before its first process.
func (w *Watch) Programs() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := w.programs()
	for _, word := range append([]string{w.c.FirstProgram}, w.c.Scripts...) {
		if path := lookPath(word); path != "" {
			all = append(all, path)
		}
	}
	return all
}

// programs returns the files that a start would run.
func (w *Watch) programs() []string {
	all := []string{lookPath(w.c.Program)}
	for _, word := range w.c.Scripts {
		if path := lookPath(word); path != "" && (isScript(path) || stampOf(path) == stampOf(w.seen.Exe)) {
			all = append(all, path)
		}
	}
	if !w.seen.Contained {
		all = append(all, w.seen.Exe)
	}
	return slices.DeleteFunc(all, func(path string) bool { return path == "" })
}

func (w *Watch) programChanged() bool {
	for path, was := range w.seen.Programs {
		if was != stampOf(path) {
			return true
		}
	}
	return false
}

func (w *Watch) diskVersion(ctx context.Context) string {
	var of string
	for _, path := range w.programs() {
		of += stampOf(path) + " "
	}
	if !w.disk.holds(of) {
		program := lookPath(w.c.Program)
		if program == "" && !w.seen.Contained {
			program = cmp.Or(w.seen.Exe, lookPath(w.c.FirstProgram))
		}
		w.disk = w.ask(ctx, program, false, of)
	}
	return w.disk.version
}

// runningVersion returns the version of the process, or why it is unknown.
func (w *Watch) runningVersion(ctx context.Context, changed bool) (version, unknown string) {
	if w.seen.Version != "" {
		return w.seen.Version, ""
	}
	got := w.disk
	if of := fmt.Sprint(w.seen.Process); changed && !w.takesProgram() && len(w.c.Command) > 0 {
		got = answer{err: diagnosis.Errorf("the program was replaced before the agent saw the process; fix: restart the daemon")}
	} else if changed && !w.seen.Contained {
		if !w.running.holds(of) {
			w.running = w.ask(ctx, exeLink(w.seen.Process), true, of)
		}
		got = w.running
	}
	// The program may have been replaced while the command ran.
	if got.version != "" && (changed || !w.programChanged()) {
		w.seen.Version = got.version
		w.save()
	}
	return w.seen.Version, errorText(got.err)
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
