package mailstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/health/check"
	"roster/internal/health/checkpart"
)

// The folder of a user may belong to one customer, who is deleted, renamed, suspended or over a quota.
// This file finds out whether a failure is that of the store.

const (
	// askAgainAfter is the pause between two searches during one failure.
	askAgainAfter = 10 * time.Second
	// maxOthers is how many other users such a search looks up.
	maxOthers = 6
)

// finding is what one part has found out about its present failure. It is zero without one.
type finding struct {
	asked time.Time
	// concernsAll is true if the failure is known to concern more than one customer.
	concernsAll bool
}

// mayConcernOneCustomer reports whether an error is about a folder. A file system that hangs, is unmounted or
// is read-only fails for all its users.
func mayConcernOneCustomer(err error) bool {
	return slices.ContainsFunc([]error{fs.ErrNotExist, fs.ErrPermission, unix.ENOTDIR, unix.EDQUOT, unix.ENOSPC},
		func(kind error) bool { return errors.Is(err, kind) })
}

// sample returns the result of one part. try returns the error of the system, and judge says what that means.
func (s *Store) sample(ctx context.Context, attempt checkpart.Attempt, d *finding, try func(place) error, judge func(place, error) error) error {
	p := s.current(ctx, attempt)
	err := try(p)
	result := judge(p, err)
	mayBeOneCustomer := func() bool {
		return p.User != "" && mayConcernOneCustomer(err) && !errors.Is(result, checkpart.ErrNotTried)
	}
	if mayBeOneCustomer() && time.Since(d.asked) > askAgainAfter {
		next, concernsAll := s.secondOpinion(ctx, attempt, failure{p, err, try})
		*d = finding{asked: time.Now(), concernsAll: concernsAll}
		if !next.isSameSample(p) {
			p = next
			err = try(p)
			result = judge(p, err)
		}
	}
	switch {
	case !mayBeOneCustomer():
		*d = finding{}
	case d.concernsAll:
	case errors.Is(err, unix.EDQUOT):
		return errOwnQuota(p)
	case errors.Is(result, check.ErrUnhealthy):
		return fmt.Errorf("the folder %s fails, but may belong to one customer, and no other user is known: %w", p.Folder, err)
	}
	return result
}

func (p place) isSameSample(other place) bool {
	return p.Folder == other.Folder && reflect.DeepEqual(p.Owner, other.Owner)
}

// failure is that of one trial at one place.
type failure struct {
	place
	cause error
	try   func(place) error
}

// secondOpinion looks for a place that replaces one that has failed. If there is none, it returns the same
// place, and whether its failure concerns more than one customer.
func (s *Store) secondOpinion(ctx context.Context, attempt checkpart.Attempt, failed failure) (_ place, concernsAll bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.place.isSameSample(failed.place) {
		return s.place, false // the other part was quicker
	}
	others, listed := s.otherUsers(ctx, attempt)
	users, complete := s.locate(ctx, failed.Location, others)
	for _, at := range users {
		if next, works := s.alternative(ctx, at, failed); works {
			s.put(next)
			return next, false
		}
	}
	config, noConfig := s.cfg.Finder.OfConfig(ctx)
	switch {
	case errors.Is(failed.cause, unix.EDQUOT) && haveSeveralAccounts(users):
		return failed.place, false // each has its own quota
	case noConfig == nil && within(config.Above, failed.Folder):
		return failed.place, true
	case len(users) > 0:
		isWholeStore := failed.Folder == failed.Mount || listed && complete
		return failed.place, isWholeStore || haveSeveralAccounts(users) || haveSeveralDomains(users)
	case noConfig == nil:
		s.put(place{})
		s.put(s.movedTo(ctx, config))
	default:
		s.put(failed.withoutUser())
	}
	return s.place, false
}

// locate returns where the mail of the present user and of some others is now. It leaves out those who are
// deleted. complete is true if all lookups had an answer.
func (s *Store) locate(ctx context.Context, present Location, others []string) (users []Location, complete bool) {
	ctx, cancel := context.WithTimeout(ctx, searchWithin)
	defer cancel()
	complete = true
	for _, name := range append([]string{present.User}, others...) {
		switch at, err := s.cfg.Finder.OfUser(ctx, name); {
		case err == nil:
			users = append(users, at)
		case errors.Is(err, ErrNoLocation), errors.Is(err, ErrNoLookups):
		case name == present.User:
			users, complete = append(users, present), false
		default:
			complete = false
		}
	}
	return users, complete
}

// otherUsers returns some users, with as many domains as possible. listed is true if the database has listed them.
func (s *Store) otherUsers(ctx context.Context, attempt checkpart.Attempt) (names []string, listed bool) {
	ctx, cancel := context.WithTimeout(ctx, searchWithin)
	defer cancel()
	active := owned(s.cfg.Finder.Active(ctx), attempt)
	refresh := time.Since(s.listed) > confirmEvery
	if refresh {
		s.listed = time.Now()
	}
	ofDatabase := owned(s.cfg.Finder.Listed(ctx, refresh), attempt)
	known := slices.Concat(active, ofDatabase)
	domains := map[string]bool{DomainOf(s.place.User): true}
	var later []string
	for i := range known {
		name := known[(s.tried+i)%len(known)] // the next search tries others
		switch {
		case name == s.place.User:
		case domains[DomainOf(name)]:
			later = append(later, name)
		default:
			names, domains[DomainOf(name)] = append(names, name), true
		}
	}
	s.tried += maxOthers
	names = append(names, later...)
	return names[:min(len(names), maxOthers)], len(ofDatabase) > 0
}

// alternative returns the place of a user, and whether the trial that has failed succeeds there.
func (s *Store) alternative(ctx context.Context, at Location, failed failure) (_ place, works bool) {
	next := s.movedTo(ctx, at)
	// A folder with a quota may have no space left. But room on another volume says nothing about this one.
	onOtherVolume := errors.Is(failed.cause, unix.ENOSPC) && next.Mount != failed.Mount
	if next.isSameSample(failed.place) || onOtherVolume {
		return next, false
	}
	return next, s.look(ctx, at, at.exists) == nil && failed.try(next) == nil
}

// withoutUser returns what is left to check after the last known user was deleted: the volume, if it has one.
func (p place) withoutUser() place {
	if p.Mount == "" || p.Mount == "/" || within(p.Mount, p.Folder) {
		return place{}
	}
	return place{Above: p.Mount, Folder: p.Mount, Mount: p.Mount, WasRead: true}
}

func haveSeveralAccounts(users []Location) bool {
	return slices.ContainsFunc(users, func(at Location) bool { return at.Owner.UID != users[0].Owner.UID })
}

func haveSeveralDomains(users []Location) bool {
	return slices.ContainsFunc(users, func(at Location) bool { return DomainOf(at.User) != DomainOf(users[0].User) })
}

// DomainOf returns the domain of a user's name, or "".
func DomainOf(user string) string {
	_, domain, _ := strings.Cut(user, "@")
	return domain
}
