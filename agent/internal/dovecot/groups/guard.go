package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/internal/memo"
	"roster/internal/errtext"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

const (
	// rereadAfter is the time between two readings of a proven config. A reload that fails halfway,
	// or a new config process, changes it within a generation. That can only add a fault.
	rereadAfter = 10 * time.Second
	// lookupWithin is how long a lookup stays connected, although Guard waits only for askWithin.
	// The auth process of 2.4.1 crashes if a client leaves before a passdb has reported its failure.
	lookupWithin = 3 * time.Minute
)

var (
	errStopped = errors.New("the config of Dovecot is correct, but Dovecot is stopped")
	errHidden  = errors.New("the agent may not see whether Dovecot runs; fix: run the agent as root")
)

// verdict is an answer of Guard. Without errors, the guard is proven.
type verdict struct {
	fault, unknown error
	shares         bool
	// untrusted peers are not a fault, since one new node would then close all others.
	untrusted []string
}

// finding is what one generation of Dovecot's config has shown.
type finding struct {
	verdict
	settings map[string]settings
}

type guard struct {
	sync.Mutex
	finding kept[finding]
	last    verdict
}

// Guard says whether Dovecot follows Route and Own. It also keeps the include file up to date.
func (s *Server) Guard(ctx context.Context, peers []string) *v1.UserGuard {
	text := func(err error) string {
		if err == nil {
			return ""
		}
		return errtext.Line(strings.ReplaceAll(err.Error(), "\n", "; "), 390)
	}
	v := s.verify(ctx, peers)
	return &v1.UserGuard{Proven: v.fault == nil && v.unknown == nil, Fault: text(v.fault), Unknown: text(v.unknown), SharesMailboxes: v.shares, Untrusted: v.untrusted}
}

func (s *Server) verify(ctx context.Context, peers []string) verdict {
	g := &s.guard
	g.Lock()
	defer g.Unlock()
	own, err := parseAddress(s.cfg.Address)
	if err != nil {
		return verdict{fault: err}
	}
	f, err := s.current(ctx, own)
	if err != nil {
		g.last.unknown = fmt.Errorf("read the config of Dovecot: %w", err) // a fault holds until it is disproved
	} else {
		g.last = f.verdict
		g.last.untrusted = slice.Filter(peers, func(peer string) bool { return judgePeer(f.settings, peer) != nil })
		if fault := cmp.Or(f.fault, judgePeer(f.settings, s.cfg.Address)); fault != nil {
			g.last.fault = fmt.Errorf("%w, and reload Dovecot if it runs", fault)
		}
	}
	v := g.last
	if s.cfg.Daemon.GetCheck().GetUser() != "" {
		v.fault = cmp.Or(v.fault, errCheckLogsIn)
	}
	if v.fault = cmp.Or(v.fault, judgeFolder(s.cfg.Dir)); v.fault != nil {
		v.unknown = nil
	}
	return v
}

// current returns the finding for the present generation.
func (s *Server) current(ctx context.Context, own netip.AddrPort) (finding, error) {
	in, err := s.find(ctx)
	if err != nil {
		return finding{}, err
	}
	retry := retryAfter
	if in.running() {
		retry = 0
	} else if os.Geteuid() != 0 && memo.Stamp(in.base+"/master.pid") != "" {
		return finding{}, errHidden
	}
	m := &s.guard.finding
	f, err := m.get(in.generation, retry, func() (finding, error) {
		f, err := s.examine(ctx, in, own)
		if !in.running() {
			f.unknown = errStopped
		} else if err == nil && f.fault == nil {
			f.fault = s.judgeLookup(ctx, in)
		}
		return f, err
	})
	if err == nil && f.fault == nil && in.running() && time.Since(m.at) > rereadAfter {
		m.at = time.Now()
		if again, err := s.examine(ctx, in, own); err == nil {
			m.value, f = again, again
		}
	}
	if errors.Is(f.fault, errNotIncluded) {
		f.fault = cmp.Or(in.unwritten, f.fault)
	}
	return f, err
}

// examine reads and judges the settings.
func (s *Server) examine(ctx context.Context, in instance, own netip.AddrPort) (f finding, err error) {
	if f.settings, err = s.readSettings(ctx, in, own.Addr()); err != nil {
		return f, err
	}
	s.listsDeliveries.Store(in.series != series23 || f.settings["lmtp"].on("lmtp_user_concurrency_limit"))
	for _, set := range f.settings {
		f.shares = f.shares || set.namespace("shared") != ""
	}
	f.fault = s.judge(in.series, f.settings, own)
	return f, nil
}

// judgeLookup asks the auth process for a user who has a session, or else for an invented one.
// Only a clear answer is a fault.
func (s *Server) judgeLookup(ctx context.Context, in instance) error {
	user := "roster-check"
	sessions, _ := s.who(ctx, in)
	for _, users := range sessions {
		user = users[0]
	}
	request := "VERSION\t1\t0\nUSER\t1\t" + user + "\tservice=doveadm\tprotocol=doveadm\n"
	answered := make(chan string, 1)
	go func() {
		lines, _ := ask(in.base+"/auth-userdb", request, lookupWithin, func(line string) bool { return !strings.HasPrefix(line, "SPID") })
		answered <- strings.Join(lines, "\n")
	}()
	var answer string
	select {
	case answer = <-answered:
	case <-time.After(askWithin):
	}
	if strings.Contains(answer, "\nUSER\t") && !strings.Contains(answer, "\tuser_group=") {
		return fmt.Errorf("a userdb of Dovecot %w; fix: set `result_success = continue-ok` in each one", errBypass)
	}
	return nil
}

// judgeFolder checks that a boot empties a folder, which need not exist yet.
func judgeFolder(dir string) error {
	var fs unix.Statfs_t
	if err := unix.Statfs(existing(dir), &fs); err == nil && fs.Type != unix.TMPFS_MAGIC {
		return fmt.Errorf("%s %w; fix: mount a tmpfs there", dir, errNotTmpfs)
	}
	return nil
}

// existing returns a path, or the nearest folder above it that exists.
func existing(path string) string {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) && filepath.Dir(path) != path {
		return existing(filepath.Dir(path))
	}
	return path
}
