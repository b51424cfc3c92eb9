package mailstore

import (
	"context"
	"errors"
	"os"
	"reflect"
	"time"

	"roster/agent/health/filetrial"
	"roster/agent/host/jsonfile"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
)

const (
	// searchEvery is the pause between two searches for a user. confirmEvery applies once there is one.
	searchEvery  = 20 * time.Second
	confirmEvery = 5 * time.Minute
	searchWithin = 4 * time.Second
	// maxTried is how many users one search looks up.
	maxTried = 3
)

// Location says where mail is.
type Location struct {
	// User has mail in the folder Mail. Both are empty if the location is from the config.
	User, Mail string
	// Above is a folder above the mail, and outside every mailbox.
	Above string
	// Owner is nil if it is not known.
	Owner *filetrial.Owner
}

var (
	// ErrNoLocation means that a user does not exist, or that the mail is in no known folder.
	ErrNoLocation = errors.New("no location of mail")
	// ErrNoLookups means that no user can be looked up on this host.
	ErrNoLookups = errors.New("users cannot be looked up")
)

// Finder asks the mail server. Its methods are never called at the same time.
type Finder interface {
	// Stamp changes with the server's config, and when the server starts.
	Stamp(context.Context) string
	// Active returns the users who have a session.
	Active(context.Context) []string
	// Listed returns some users of the database, if that can list them. Without refresh, the list may be old.
	Listed(ctx context.Context, refresh bool) []string
	OfUser(ctx context.Context, user string) (Location, error)
	OfConfig(context.Context) (Location, error)
}

// search has the state of the search for the place.
type search struct {
	place place
	// saved is true if the record has the place.
	saved bool
	// stamp and time are those of the last search. tried counts the users that were looked up.
	stamp string
	time  time.Time
	tried int
	// listed is when a failure last caused a listing.
	listed time.Time
	trials filetrial.Runner
}

// current returns the place, which may be zero. It searches first if that is due.
func (s *Store) current(ctx context.Context, attempt checkpart.Attempt) place {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := os.Stat(s.cfg.Record); s.saved && errors.Is(err, os.ErrNotExist) { // the operator has removed it
		s.place, s.saved, s.time = place{}, false, time.Time{}
	} else if s.time.IsZero() && err == nil {
		s.saved = jsonfile.Read(s.cfg.Record, &s.place) == nil
	}
	pause := searchEvery
	if s.place.User != "" {
		pause = confirmEvery
	}
	if stamp := s.cfg.Finder.Stamp(ctx); stamp != s.stamp || time.Since(s.time) > pause {
		s.put(s.find(ctx, attempt))
		s.stamp, s.time = stamp, time.Now()
	}
	s.user.Store(new(s.place.User))
	return s.place
}

// find returns the next place. A real user says more than the config, since the user database may
// override that. The search stays with one user, or it would turn from a lost volume to one that works.
func (s *Store) find(ctx context.Context, attempt checkpart.Attempt) place {
	asking, cancel := context.WithTimeout(ctx, searchWithin)
	defer cancel()
	followsConfig := s.place.User == ""
	if !followsConfig {
		switch at, err := s.cfg.Finder.OfUser(asking, s.place.User); {
		case err == nil:
			return s.movedTo(ctx, at)
		case errors.Is(err, ErrNoLookups):
			followsConfig = true
		case !errors.Is(err, ErrNoLocation):
			return s.place
		}
	}
	if at, found := s.findUser(asking, attempt); found {
		return s.movedTo(ctx, at)
	}
	if at, err := s.cfg.Finder.OfConfig(ctx); err == nil && followsConfig {
		return s.movedTo(ctx, at)
	}
	return s.place
}

// findUser returns the location of a user whose mail exists, or will be made in a folder of its owner.
func (s *Store) findUser(ctx context.Context, attempt checkpart.Attempt) (_ Location, found bool) {
	names := s.cfg.Finder.Active(ctx)
	if len(names) == 0 {
		names = s.cfg.Finder.Listed(ctx, false)
	}
	names = owned(names, attempt)
	for range min(len(names), maxTried) {
		at, err := s.cfg.Finder.OfUser(ctx, names[s.tried%len(names)])
		s.tried++
		if err == nil && s.look(ctx, at, at.exists) == nil {
			return at, true
		}
	}
	return Location{}, false
}

// owned returns the names that this node may look up.
func owned(names []string, attempt checkpart.Attempt) []string {
	if attempt.Owns == nil {
		return names
	}
	return slice.Filter(names, attempt.Owns)
}

// exists returns nil if the mail of a user exists, or will be made in a folder of its owner.
func (at Location) exists() error {
	if ownedBy(at.Above, *at.Owner) {
		return nil
	}
	_, err := os.Stat(at.Mail)
	return err
}

// look runs a trial as the owner of a location, or else as the agent.
func (s *Store) look(ctx context.Context, at Location, trial func() error) error {
	ctx, cancel := context.WithTimeout(ctx, readAgainWithin)
	defer cancel()
	if at.Owner != nil {
		if err := s.trials.Do(ctx, *at.Owner, trial); !errors.Is(err, filetrial.ErrNoRights) {
			return err
		}
	}
	return s.trials.Do(ctx, filetrial.Self(), trial)
}

// movedTo returns the place for a location.
func (s *Store) movedTo(ctx context.Context, at Location) place {
	was := s.place
	var next place
	hangs := s.look(ctx, at, func() error {
		next = was.after(at)
		return nil
	})
	switch {
	case hangs == nil:
		return next
	case was.Folder == "":
		return place{Location: at, Folder: at.Above}
	}
	return was
}

// remember changes the place, unless a search has replaced it.
func (s *Store) remember(was place, change func(*place)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if next := s.place; next.Folder == was.Folder {
		change(&next)
		s.put(next)
	}
}

func (s *Store) put(next place) {
	unchanged := s.saved && reflect.DeepEqual(next, s.place)
	s.place = next
	switch {
	case unchanged:
	case next.Folder != "":
		s.saved = jsonfile.Write(s.cfg.Record, next) == nil
	case s.saved:
		s.saved = os.Remove(s.cfg.Record) != nil
	}
}
