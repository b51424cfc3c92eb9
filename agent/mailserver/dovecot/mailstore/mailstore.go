// Package mailstore checks the store on which the users' mail is. It finds one folder there that is
// outside every mailbox, and remembers it. It then opens that folder, and writes one file into it, as the
// mail's owner. That folder may belong to one customer, so a failure is tried against other users first.
//
// The package must not know how Dovecot is asked. Begin reading at Store.Parts.
package mailstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/health/check"
	"roster/agent/health/filetrial"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
)

const (
	readInterval  = 2 * time.Second
	writeInterval = 5 * time.Second
	// readWithin is how long the folder may take to answer. After that, readAgainWithin applies, so that
	// the repetition of a failed check does not double the wait.
	readWithin      = 4 * time.Second
	readAgainWithin = time.Second
)

// Config describes the store of one daemon.
type Config struct {
	Node string
	// Record is the path of the file in which the place is remembered.
	Record string
	Finder Finder
}

// Store checks one store. Its parts may run at the same time.
type Store struct {
	cfg           Config
	reads, writes filetrial.Runner
	// hangs is true if the last read did not end in time.
	hangs bool
	// closedMount is the last mount for which closeMountPoint has succeeded.
	closedMount string
	user        atomic.Pointer[string]
	// readFinding and writeFinding are about the present failure of each part.
	readFinding, writeFinding finding

	// mu protects the search.
	mu sync.Mutex
	search
}

// New returns a store. It reads nothing yet.
func New(cfg Config) *Store { return &Store{cfg: cfg} }

// User returns a user who has mail on the store, or "".
func (s *Store) User() string {
	if name := s.user.Load(); name != nil {
		return *name
	}
	return ""
}

// Parts returns the parts of the check.
func (s *Store) Parts() []checkpart.Part {
	return []checkpart.Part{
		{Name: checkpart.StoreRead, Does: "the folder above the mailboxes answers", Try: s.read, Interval: readInterval, NeedsNoDaemon: true},
		{Name: checkpart.StoreWrite, Does: "that folder takes a file from the mail's owner", Try: s.write, Interval: writeInterval, NeedsNoDaemon: true},
	}
}

var errNoPlace = checkpart.NotTried("the place of the users' mail is not known yet; it is found when a user has a session")

func (s *Store) read(ctx context.Context, attempt checkpart.Attempt) error {
	try := func(p place) error { return s.open(ctx, p, attempt) }
	return s.sample(ctx, attempt, &s.readFinding, try, s.judgeRead)
}

func (s *Store) open(ctx context.Context, p place, attempt checkpart.Attempt) error {
	if p.Folder == "" {
		return errNoPlace
	}
	limit := readWithin
	if s.hangs {
		limit = readAgainWithin
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	// The unit of an observer mounts all file systems read-only.
	open := func() error { return p.open(!attempt.Observes) }
	err := filetrial.ErrNoRights
	if p.Owner != nil {
		err = s.reads.Do(ctx, *p.Owner, open)
	}
	if errors.Is(err, filetrial.ErrNoRights) {
		if err = s.reads.Do(ctx, filetrial.Self(), open); errors.Is(err, fs.ErrPermission) {
			return checkpart.NotTried("the agent may not open %s", p.Folder)
		}
	}
	s.hangs = errors.Is(err, context.DeadlineExceeded)
	return err
}

func (s *Store) judgeRead(p place, err error) error {
	missing := errors.Is(err, fs.ErrNotExist)
	switch {
	case err == nil:
		s.remember(p, func(p *place) { p.WasRead = true })
		return nil
	case errors.Is(err, checkpart.ErrNotTried):
		return err
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: its mail store %s does not answer", check.ErrUnhealthy, p.Folder)
	case missing && !p.WasRead:
		return checkpart.NotTried("%s does not exist yet", p.Folder)
	case errors.Is(err, errUnmounted):
		return fmt.Errorf("%w: its mail store %s: %w; if that is intended, run `chmod a+x` on that mount point, and remove %s",
			check.ErrUnhealthy, p.Folder, err, s.cfg.Record)
	case missing:
		return fmt.Errorf("%w: its mail store %s: %w; if that is intended, remove %s", check.ErrUnhealthy, p.Folder, err, s.cfg.Record)
	}
	return fmt.Errorf("%w: its mail store %s: %w", check.ErrUnhealthy, p.Folder, err)
}

func (s *Store) write(ctx context.Context, attempt checkpart.Attempt) error {
	if attempt.Observes {
		return checkpart.NotTried("the agent only observes, so it only reads")
	}
	try := func(p place) error {
		if isAgent := attempt.LastClient != nil; isAgent {
			s.closeOnce(ctx, p)
		}
		return s.writeTo(ctx, p)
	}
	return s.sample(ctx, attempt, &s.writeFinding, try, s.judgeWrite)
}

func (s *Store) writeTo(ctx context.Context, p place) error {
	if p.Folder == "" || p.Owner == nil {
		return errNoPlace
	}
	return s.writes.Do(ctx, *p.Owner, func() error {
		if p.open(false) != nil { // the file must not go to the disk below a lost mount
			return checkpart.NotTried("%s cannot be read", p.Folder)
		}
		err := p.write(s.cfg.Node)
		if errors.Is(err, unix.EDQUOT) && !ownedBy(p.Folder, *p.Owner) {
			return errOwnQuota(p)
		}
		return err
	})
}

func errOwnQuota(p place) error {
	return checkpart.NotTried("the disk quota of the user %s is used up", p.User)
}

func (s *Store) judgeWrite(p place, err error) error {
	switch {
	case err == nil:
		s.remember(p, func(p *place) { p.WasWritten = true })
		return nil
	case errors.Is(err, checkpart.ErrNotTried):
		return err
	case errors.Is(err, filetrial.ErrNoRights):
		return checkpart.NotTried("%v", err)
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
		return diagnosis.Errorf("%w: %s takes no new mail; fix: make room there", checkpart.ErrFull, p.Folder)
	case errors.Is(err, fs.ErrPermission) && !p.WasWritten:
		return checkpart.NotTried("the mail's owner may not write to %s, so the agent only reads", p.Folder)
	}
	return fmt.Errorf("%w: its mail store takes no file: %w", check.ErrUnhealthy, err)
}
