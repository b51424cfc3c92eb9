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

	"roster/agent/host/hosttool"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

var (
	errInvalid = errors.New("the config of Dovecot is invalid")
	errStopped = errors.New("the config of Dovecot is correct, but Dovecot is stopped")
	errHidden  = diagnosis.Errorf("the agent may not see whether Dovecot runs; fix: run the agent as root")
)

// verdict is an answer of Guard. Without errors, the guard is proven.
type verdict struct {
	// fault lets two hosts open one mailbox.
	fault, unknown error
	// gaps only make some clients fail.
	gaps   []error
	shares bool
	// separates is true if Dovecot keeps the test group apart.
	separates bool
	// untrusted peers are not a fault, since one new node would then close all others.
	untrusted []string
}

// finding is what one version of Dovecot's config has shown.
type finding struct {
	verdict
	settings       map[string]settings
	quotaListeners []quotaListener
	// judged tells one finding from another.
	judged time.Time
}

type guard struct {
	sync.Mutex
	// finding is for the running Dovecot, and disk for its files.
	finding, disk kept[finding]
	loaded        loaded
	// last and peers are from the last Guard.
	last   finding
	peers  []string
	survey survey
	risk   risk
}

// Guard says whether Dovecot follows Route and Own. It also keeps the include file up to date.
func (s *Server) Guard(ctx context.Context, peers []string) *v1.UserGuard {
	return s.verify(ctx, peers).report()
}

func (v verdict) report() *v1.UserGuard {
	g := &v1.UserGuard{Proven: v.fault == nil && v.unknown == nil, SharesMailboxes: v.shares, SeparatesTests: v.separates, Untrusted: v.untrusted}
	g.Fault, g.FaultDiagnosis = oneLine(v.fault).Fields()
	g.Unknown, g.UnknownDiagnosis = oneLine(v.unknown).Fields()
	return g
}

func oneLine(err error) diagnosis.Text {
	text := diagnosis.Of(err)
	text.Cause = strings.ReplaceAll(text.Cause, "\n", "; ")
	return text.Line(390)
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
		g.last, g.peers = f, peers
		g.last.untrusted = slice.Filter(peers, func(peer string) bool { return judgePeer(f.settings, peer) != nil })
		if f.fault != nil {
			g.last.fault = diagnosis.Errorf("%w; fix: then reload Dovecot if it runs", f.fault)
		}
	}
	v := g.last.verdict
	if v.fault = cmp.Or(v.fault, judgeFolder(s.cfg.Dir)); v.fault != nil {
		v.unknown = nil
	}
	return v
}

// current returns the finding for the running Dovecot, or else for its files.
func (s *Server) current(ctx context.Context, own netip.AddrPort) (f finding, err error) {
	in, err := s.find(ctx)
	switch {
	case err != nil:
	case in.running():
		f, err = s.running(ctx, in, own)
	case os.Geteuid() != 0 && hosttool.Stamp(in.base+"/master.pid") != "":
		err = errHidden
	default:
		f, err = s.onDisk(ctx, in, own)
		f.unknown = errStopped
	}
	if err != nil {
		return finding{}, err
	}
	s.listsDeliveries.Store(in.series != series23 || f.settings["lmtp"].on("lmtp_user_concurrency_limit"))
	if errors.Is(f.fault, errNotIncluded) {
		f.fault = cmp.Or(in.unwritten, f.fault)
	}
	return f, nil
}

// onDisk returns the finding for Dovecot's files.
func (s *Server) onDisk(ctx context.Context, in instance, own netip.AddrPort) (finding, error) {
	m, retry := &s.guard.disk, retryAfter
	if in.running() && !errors.Is(m.err, errInvalid) {
		retry = 0 // the host was only busy
	}
	return m.get(in.generation+s.cfg.Conf.Stamp(ctx), retry, func() (finding, error) {
		all, err := s.readSettings(ctx, in.series, own.Addr())
		if err == nil {
			f := s.judge(in.series, all, own)
			s.guard.risk.note(f, s.cfg.Conf.Edited(ctx))
			return f, nil
		}
		if _, why, refused := strings.Cut(err.Error(), "Fatal: "); refused {
			err = fmt.Errorf("%w: %s", errInvalid, why)
		}
		return finding{}, err
	})
}

// judgeFolder checks that a boot empties a folder, which need not exist yet.
func judgeFolder(dir string) error {
	var fs unix.Statfs_t
	if err := unix.Statfs(existing(dir), &fs); err == nil && fs.Type != unix.TMPFS_MAGIC {
		return diagnosis.Errorf("%s %w; fix: mount a tmpfs there", dir, errNotTmpfs)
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
