package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/hosttool"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/dovecot/doveconf"
)

const series23, series24 = "2.3", "2.4"

// retryAfter is the time between two runs of a doveconf that fails for unchanged files.
const retryAfter = 30 * time.Second

// baseFile has the last known base_dir, for an agent that starts while Dovecot's config is invalid.
const baseFile = "base_dir"

var errSeries = errors.New("doveconf is not that of Dovecot 2.3 or 2.4")

// instance says where a Dovecot is.
type instance struct {
	series, config, defaultConfig, base string
	// master is zero while Dovecot is stopped.
	master procfs.ID
	// generation changes at each start and reload. While Dovecot is stopped, it changes with the files.
	generation string
	// unwritten says why the include could not be written.
	unwritten error
}

type finder struct {
	sync.Mutex
	program kept[doveconf.Program]
	base    kept[string]
	last    instance
}

// kept keeps a result until its key changes. It keeps an error only for a time.
type kept[T any] struct {
	key   string
	value T
	err   error
	at    time.Time
}

func (m *kept[T]) get(key string, retry time.Duration, compute func() (T, error)) (T, error) {
	if m.at.IsZero() || key != m.key || m.err != nil && time.Since(m.at) >= retry {
		m.value, m.err = compute()
		m.key, m.at = key, time.Now()
	}
	return m.value, m.err
}

// find returns the Dovecot of the daemon. It also writes the include, without which doveconf fails.
func (s *Server) find(ctx context.Context) (instance, error) {
	f := &s.finder
	f.Lock()
	defer f.Unlock()
	// The reader asks again after some minutes. If that failed on a busy host, the guard would fail too.
	installed, err := f.program.get(doveconf.ProgramStamp(), retryAfter, func() (doveconf.Program, error) { return s.cfg.Conf.Program(ctx) })
	if installed.Series != series23 && installed.Series != series24 {
		return instance{}, errors.Join(errSeries, err)
	}
	unwritten := s.writeInclude(installed)
	if !f.last.master.Alive() {
		in := instance{
			series: installed.Series, config: cmp.Or(s.cfg.Conf.Config(), installed.DefaultConfig),
			defaultConfig: installed.DefaultConfig, generation: s.cfg.Conf.Stamp(ctx),
		}
		if in.base, err = f.base.get(in.generation, retryAfter, func() (string, error) { return s.baseDir(ctx) }); err != nil {
			return in, errors.Join(unwritten, err)
		}
		in.master = masterAt(in.base)
		f.last = in
	}
	if f.last.running() {
		f.last.generation = fmt.Sprint(f.last.master, hosttool.Stamp(f.last.base+"/config")) // a reload makes new sockets
	}
	f.last.unwritten = unwritten
	return f.last, nil
}

func (in instance) running() bool { return in.master.PID != 0 }

// dump is doveconf.Reader.Dump, with the time limit of the server's other commands.
func (s *Server) dump(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Runner.Within)
	defer cancel()
	return s.cfg.Conf.Dump(ctx, args...)
}

func (s *Server) baseDir(ctx context.Context) (string, error) {
	output, err := s.dump(ctx, "-h", "base_dir")
	if was, _ := os.ReadFile(s.path(baseFile)); len(was) > 0 && (err != nil || masterAt(string(was)).Alive()) {
		return string(was), nil
	}
	base := filepath.Clean(command.LastLine([]byte(output)))
	if err == nil {
		_, _ = s.write(baseFile, base) // Own reports a folder that cannot be written
	}
	return base, err
}

// masterAt returns the master process that runs in a base_dir, or zero.
func masterAt(base string) procfs.ID {
	text, _ := os.ReadFile(base + "/master.pid")
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if id, err := procfs.Find(pid); err == nil && id.Name() == "dovecot" && runsIn(id, base) {
		return id
	}
	return procfs.ID{}
}
