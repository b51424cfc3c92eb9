package groups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/command"
	"roster/agent/daemon/preset"
	"roster/agent/daemon/procfs"
)

const series23 = "2.3"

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
	header, base memo[string]
	last         instance
}

// memo keeps a result until its key changes. It keeps an error only for a time.
type memo[T any] struct {
	key   string
	value T
	err   error
	at    time.Time
}

func (m *memo[T]) get(key string, retry time.Duration, compute func() (T, error)) (T, error) {
	if m.at.IsZero() || key != m.key || m.err != nil && time.Since(m.at) >= retry {
		m.value, m.err = compute()
		m.key, m.at = key, time.Now()
	}
	return m.value, m.err
}

var header = regexp.MustCompile(`(?m)^# (2\.[34])\..*: (/.*)$`)

// find returns the Dovecot of the daemon. It also writes the include, without which doveconf fails.
func (s *Server) find(ctx context.Context) (instance, error) {
	f := &s.finder
	f.Lock()
	defer f.Unlock()
	program, _ := exec.LookPath("doveconf") // running it gives the error
	text, err := f.header.get(stamp(program), retryAfter, func() (string, error) { return s.cfg.Runner.Output(ctx, []string{"doveconf", "-d"}) })
	match := header.FindStringSubmatch(text)
	if match == nil {
		return instance{}, errors.Join(errSeries, err)
	}
	unwritten := s.writeInclude(match[1])
	if !f.last.master.Alive() {
		in := instance{series: match[1], config: match[2], defaultConfig: match[2]}
		if argv := s.doveconf(); len(argv) > 1 {
			in.config = argv[2]
		}
		in.generation = stamp(program) + configStamp(in.config, make(map[string]bool))
		if in.base, err = f.base.get(in.generation, retryAfter, func() (string, error) { return s.baseDir(ctx) }); err != nil {
			return in, errors.Join(unwritten, err)
		}
		in.master = masterAt(in.base)
		f.last = in
	}
	if f.last.running() {
		f.last.generation = fmt.Sprint(f.last.master, stamp(f.last.base+"/config")) // a reload makes new sockets
	}
	f.last.unwritten = unwritten
	return f.last, nil
}

func (in instance) running() bool { return in.master.PID != 0 }

func (s *Server) doveconf(args ...string) []string {
	return preset.DovecotTool(s.cfg.Daemon, "doveconf", args...)
}

func (s *Server) baseDir(ctx context.Context) (string, error) {
	output, err := s.cfg.Runner.Output(ctx, s.doveconf("-h", "base_dir"))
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

// stamp returns a text that changes with a file. It is empty if the file is missing.
func stamp(path string) string {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return ""
	}
	return fmt.Sprint(st.Ino, st.Size, st.Ctim)
}

var includeLine = regexp.MustCompile(`(?m)^\s*!include(?:_try)?\s+"?([^\s"]+)`)

// configStamp returns the stamps of a config file and of all that it includes.
func configStamp(path string, seen map[string]bool) string {
	if seen[path] {
		return ""
	}
	seen[path] = true
	all := stamp(path)
	text, _ := os.ReadFile(path) // doveconf reports the error
	for _, match := range includeLine.FindAllStringSubmatch(string(text), -1) {
		pattern := match[1]
		if !filepath.IsAbs(pattern) {
			pattern = filepath.Join(filepath.Dir(path), pattern)
		}
		paths, _ := filepath.Glob(pattern)
		for _, included := range paths {
			all += configStamp(included, seen)
		}
	}
	return all
}
