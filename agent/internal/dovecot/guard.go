package dovecot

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

	"golang.org/x/sys/unix"

	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

var (
	errStopped = errors.New("the config of Dovecot is correct, but Dovecot is stopped")
	errHidden  = errors.New("the agent may not see whether Dovecot runs; fix: run the agent as root")
)

// verdict is an answer of Guard. Without errors, the guard is proven.
type verdict struct {
	fault, unknown error
	shares         bool
}

// finding is what one generation of Dovecot's config has shown.
type finding struct {
	verdict
	settings map[string]settings
}

type guard struct {
	sync.Mutex
	finding memo[finding]
	last    verdict
}

// Guard says whether Dovecot follows Route and Own. It also keeps the include file up to date.
func (s *Server) Guard(ctx context.Context, peers []string) *v1.UserGuard {
	text := func(err error) string {
		if err == nil {
			return ""
		}
		return readable.Line(strings.ReplaceAll(err.Error(), "\n", "; "), 390)
	}
	v := s.verify(ctx, peers)
	return &v1.UserGuard{Proven: v.fault == nil && v.unknown == nil, Fault: text(v.fault), Unknown: text(v.unknown), SharesMailboxes: v.shares}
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
		if fault := cmp.Or(f.fault, judgePeers(f.settings, append([]string{s.cfg.Address}, peers...))); fault != nil {
			g.last.fault = fmt.Errorf("%w, and reload Dovecot", fault)
		}
	}
	v := g.last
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
	} else if os.Geteuid() != 0 && stamp(in.base+"/master.pid") != "" {
		return finding{}, errHidden
	}
	return s.guard.finding.get(in.generation, retry, func() (f finding, err error) {
		f.settings, err = s.readSettings(ctx, in, own.Addr())
		s.listsDeliveries.Store(in.series != series23 || f.settings["lmtp"].on("lmtp_user_concurrency_limit"))
		if err != nil {
			return f, err
		}
		for _, set := range f.settings {
			f.shares = f.shares || set.namespace("shared") != ""
		}
		f.fault = s.judge(in.series, f.settings, own)
		if !in.running() {
			f.unknown = errStopped
		} else if f.fault == nil {
			f.fault = s.judgeLookups(ctx, in)
		}
		return f, nil
	})
}

// judgeLookups asks the auth process for a user who has a session, or else for an invented one.
// Only a clear answer is a fault.
func (s *Server) judgeLookups(ctx context.Context, in instance) error {
	user := "roster-check"
	sessions, _ := s.who(ctx, in)
	for _, users := range sessions {
		user = users[0]
	}
	lookup := func(verb string) string {
		request := fmt.Sprintf("VERSION\t1\t0\n%s\t1\t%s\tservice=lmtp\tprotocol=lmtp\n", verb, user)
		lines, _ := ask(in.base+"/auth-userdb", request, func(line string) bool { return !strings.HasPrefix(line, "SPID") })
		return strings.Join(lines, "\n")
	}
	if answer := lookup("USER"); strings.Contains(answer, "\nUSER\t") && !strings.Contains(answer, "\tuser_group=") {
		return fmt.Errorf("a userdb of Dovecot %w; fix: set `result_success = continue-ok` in each one", errBypass)
	}
	if strings.Contains(lookup("PASS"), "support credentials lookups") {
		return fmt.Errorf("the passdb of Dovecot %w; fix: add one that can, such as passwd-file, sql or ldap", errNoLookups)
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
