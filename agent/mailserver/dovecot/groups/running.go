package groups

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"roster/agent/host/jsonfile"
	"roster/agent/watch/versions"
	"roster/internal/diagnosis"
	"roster/proto/atomicfile"
)

// This file finds out which config a running Dovecot uses. 2.3 tells its settings. 2.4 has no public
// way to do that, so the agent reads the files after each reload, and stores the result.

// rereadAfter is the time between two looks at a config without a fault. A reload that fails halfway,
// or a new config process, changes it within a generation. That can only add a fault.
const rereadAfter = 10 * time.Second

// loadedFile has the settings of a running 2.4, for `roster agent check` and the next agent process.
const loadedFile = "loaded.json"

var errUnproven = diagnosis.Errorf("the config of Dovecot has changed since its last reload, and no lookup has shown the guard; fix: reload Dovecot")

// loaded has the settings of one generation.
type loaded struct {
	Generation string
	Settings   map[string]settings
	// Assumed is true if the files were newer than the reload, until lookups have shown the guard.
	Assumed bool
}

// running returns the finding for the present generation of a running Dovecot.
func (s *Server) running(ctx context.Context, in instance, own netip.AddrPort) (finding, error) {
	m, retry := &s.guard.finding, time.Duration(0)
	if errors.Is(m.err, errInvalid) {
		retry = rereadAfter
	}
	f, err := m.get(in.generation, retry, func() (finding, error) { return s.examine(ctx, in, own) })
	if err != nil || f.fault != nil || time.Since(m.at) <= rereadAfter {
		return f, err
	}
	m.at = time.Now()
	if f.unknown == nil && !s.editedSinceReload(ctx, in) {
		return f, nil // Dovecot has nothing new to read
	}
	if again, err := s.examine(ctx, in, own); err == nil {
		m.value = again
	}
	return m.value, nil
}

// examine judges the settings of a running Dovecot, and tests the result by lookups.
func (s *Server) examine(ctx context.Context, in instance, own netip.AddrPort) (finding, error) {
	l, err := s.loaded(ctx, in, own)
	if errors.Is(err, errInvalid) {
		_, fault := s.lookUp(ctx, in, s.someUser(ctx, in, false), []string{"doveadm"})
		if fault != nil {
			return finding{fault: fault}, nil
		}
	}
	if err != nil {
		return finding{}, err
	}
	f := s.judge(in.series, l.Settings, own)
	f.separates = f.separates && s.hasReadInclude(in) // the settings may be newer than those of the auth process
	if f.fault == nil {
		guarded, fault := s.lookUp(ctx, in, s.someUser(ctx, in, l.Assumed), enabled(l.Settings))
		f.fault, l.Assumed = fault, l.Assumed && !guarded
	}
	if l.Assumed {
		f.unknown = errUnproven
	}
	if in.series != series23 && !s.cfg.ReadOnly {
		text, _ := json.Marshal(l)
		_ = atomicfile.Write(s.path(loadedFile), text, 0o600) // it has passwords. Own reports a folder that cannot be written
	}
	s.guard.loaded = l
	return f, nil
}

// loaded returns the settings that a running Dovecot uses.
func (s *Server) loaded(ctx context.Context, in instance, own netip.AddrPort) (loaded, error) {
	if in.series == series23 {
		all, err := askSettings(in, own.Addr())
		return loaded{Settings: all}, err
	}
	known := s.guard.loaded
	if known.Generation == "" {
		_ = jsonfile.Read(s.path(loadedFile), &known) // without it, the files count
	}
	disk, err := s.onDisk(ctx, in, own)
	if known.Generation != in.generation {
		return loaded{in.generation, disk.settings, s.editedSinceReload(ctx, in)}, err
	}
	// New processes get what Dovecot has read since, while old ones keep their settings.
	risk := s.guard.risk
	if risk.wasOnDisk(versions.ChildStart(in.master, "config")) || risk.wasOnDisk(in.lastRead()) {
		known.Settings = risk.settings
	}
	return known, nil
}

// risk is the last version of the files that could let two hosts open one mailbox.
type risk struct {
	settings map[string]settings
	// until is zero while the files have it.
	from, until time.Time
}

// note takes the finding for each version of the files.
func (r *risk) note(f finding, edited time.Time) {
	risky := f.fault != nil || f.shares
	if risky {
		*r = risk{settings: f.settings, from: edited}
	} else if r.until.IsZero() {
		r.until = edited
	}
}

func (r *risk) wasOnDisk(at time.Time) bool {
	repaired := !r.until.IsZero() && at.After(r.until)
	return r.settings != nil && at.After(r.from) && !repaired
}

// lastRead returns when the master of 2.4 last got new settings, or zero. It keeps them open as a file,
// and gives them to new processes even if the rest of that reload has failed.
//
// Nothing else shows such a reload. The file's format is private, so only its time is read. If a release
// renames the file, only this case is missed, and a test fails.
func (in instance) lastRead() (at time.Time) {
	links, _ := filepath.Glob(proc(in.master, "fd/*")) // the pattern is valid
	for _, link := range links {
		if file, _ := os.Readlink(link); !strings.HasPrefix(filepath.Base(file), "dovecot.conf.binary") {
			continue
		}
		if info, err := os.Stat(link); err == nil && info.ModTime().After(at) {
			at = info.ModTime()
		}
	}
	return at
}

// editedSinceReload reports whether the files may differ from those that Dovecot has read.
func (s *Server) editedSinceReload(ctx context.Context, in instance) bool {
	socket, err := os.Stat(in.base + "/config") // a reload makes new sockets
	return err != nil || !s.cfg.Conf.Edited(ctx).Before(socket.ModTime())
}
