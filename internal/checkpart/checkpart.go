// Package checkpart describes the parts of a default check. A part does the smallest real piece of a
// client's work, such as one lookup or one write. The package of a mail server provides the parts, the
// agent runs each of them by itself, and members compare each among the nodes that run it.
//
// The package must not know a mail server, or what follows from a result.
package checkpart

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// The names of the parts. Configs and reports have them, so they never change.
const (
	// Envelope: a port for SMTP or LMTP takes a sender and a recipient.
	Envelope = "envelope"
	// Queue: the queue takes a file.
	Queue = "queue"
	// UserLookup: the user database answers.
	UserLookup = "user-lookup"
	// StoreRead and StoreWrite: the place of users' mail can be read, and takes a file.
	StoreRead  = "store-read"
	StoreWrite = "store-write"
	// Login: a password is accepted. No default check can try that.
	Login = "login"
)

// Names returns the names of all parts.
func Names() []string { return []string{Envelope, Queue, UserLookup, StoreRead, StoreWrite, Login} }

// Provider has the default check of a daemon.
type Provider interface {
	// CheckParts must be quick, and must not ask the daemon.
	CheckParts() []Part
}

// Part is one part of a daemon's check.
type Part struct {
	Name string
	// Service is the only service for which it counts. If that is empty, it counts for all services of
	// its daemon, and of the daemons that need it.
	Service string
	// Does says what it tries, such as "looks up a user". Without Try, it says why the part is not
	// tried, and how to change that.
	Does string
	// Try returns nil if the work succeeded, check.ErrUnhealthy if a client would have failed, or one of
	// the errors below. Any other error means that there is no result. It returns when its context ends,
	// also if a system call hangs. Calls never overlap.
	Try func(context.Context, Attempt) error
	// Interval is the pause between attempts, unless the config sets one. An attempt has failed after
	// Timeout. After StallAfter, the service gets the lowest weight. The defaults are those of package check.
	Interval, Timeout, StallAfter time.Duration
	// NeedsNoDaemon means that it also runs while the daemon of a spare is stopped.
	NeedsNoDaemon bool
	// BesideOwn means that it stays on if the operator writes a check. Otherwise that check replaces it.
	BesideOwn bool
	// OptIn means that it is off unless the config turns it on.
	OptIn bool
}

// Attempt has the circumstances of one call of Part.Try.
type Attempt struct {
	// Observes means that the agent must change nothing on this host.
	Observes bool
	// Inspects is true for `roster agent check`. An agent may run the same part at the same time.
	Inspects bool
}

var (
	// ErrNotTried means that the part cannot be tried here or now, or that the daemon refused only this
	// caller. That says nothing about health.
	ErrNotTried = errors.New("not tried")
	// ErrFull means that the store of the mailboxes has no space left. That closes no service, since
	// users must be able to delete mail.
	ErrFull = errors.New("the store is full")
)

// NotTried returns an ErrNotTried. The text says why, and how to let Roster try the part.
func NotTried(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNotTried, fmt.Sprintf(format, args...))
}

// Skipped reports whether the error of an attempt leaves the part without a value.
func Skipped(err error) bool { return errors.Is(err, ErrNotTried) || errors.Is(err, ErrFull) }
