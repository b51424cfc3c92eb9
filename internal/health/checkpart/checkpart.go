// Package checkpart describes the parts of a default check. A part does the smallest real piece of a
// client's work, such as one lookup or one write. The package of a mail server provides the parts, the
// agent runs each of them by itself, and members compare each among the nodes that run it.
//
// The package must not know a mail server, or what follows from a result. The package is pure.
package checkpart

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"roster/internal/diagnosis"
)

// The names of the parts. Configs and reports have them, so they never change.
const (
	// Envelope: a port for SMTP or LMTP takes a sender and a recipient.
	Envelope = "envelope"
	// Tables: the lookup tables answer that a port uses after a login.
	Tables = "tables"
	// Queue: the queue takes a file.
	Queue = "queue"
	// UserLookup and PasswordLookup: the databases of users and of passwords answer.
	UserLookup     = "user-lookup"
	PasswordLookup = "password-lookup"
	// StoreRead and StoreWrite: the place of users' mail can be read, and takes a file.
	StoreRead  = "store-read"
	StoreWrite = "store-write"
	// MemoryWrite and BlobWrite: a separate store for short-lived keys, or for contents, takes a write.
	MemoryWrite = "memory-write"
	BlobWrite   = "blob-write"
	// Hearing: the daemon learns of a change that another node makes.
	Hearing = "hearing"
	// Clients: the sessions of real clients get their work done. It sends nothing.
	Clients = "clients"
	// Login: a password is accepted. No default check can try that.
	Login = "login"
)

// Names returns the names of all parts.
func Names() []string {
	return []string{Envelope, Tables, Queue, UserLookup, PasswordLookup, StoreRead, StoreWrite, MemoryWrite, BlobWrite, Hearing, Clients, Login}
}

// RecordFile is the file in a daemon's folder in which its parts may keep what they have found out.
// `roster agent check` works on a copy.
const RecordFile = "check-place.json"

// ServersFile is like RecordFile, for the servers that the parts have reached.
const ServersFile = "check-servers.json"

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
	// also if a system call hangs. Calls never overlap, but `roster agent check` may run beside the agent.
	Try func(context.Context, Attempt) error
	// Interval is the pause between attempts, unless the config sets one. An attempt has failed after
	// Timeout. After StallAfter, the service gets the lowest weight. The defaults are those of package check.
	Interval, Timeout, StallAfter time.Duration
	// NeedsNoDaemon means that it also runs while the daemon of a spare is stopped.
	NeedsNoDaemon bool
	// OptIn means that it is off unless the config turns it on.
	OptIn bool
	// MayNotFit means that it always fails on some platforms that work. It only warns until it has passed.
	MayNotFit bool
	// Retry ends the waits of the part after `node retry`. It must be quick, and may be nil.
	Retry func()
	// Forget is for a part that judges the work of others. What has begun until now no longer counts, because the
	// daemon was changed. It must be quick, and is nil for other parts.
	Forget func()
	// LastDone is for a part that judges the work of others. It returns when the newest work that succeeded began, or
	// zero. An attempt that passes shows nothing about a later time. It must be quick, and is nil for other parts.
	LastDone func() time.Time
}

// WithoutLogin returns the part Login, for a service or for all.
func WithoutLogin(service string) Part {
	return Part{Name: Login, Service: service, Does: "it needs an account; to try it, write `user` and `password_file` under `check`"}
}

// Attempt has the circumstances of one call of Part.Try.
type Attempt struct {
	// Observes means that the agent must change nothing on this host.
	Observes bool
	// Owns reports whether this node owns the group of a user. It is nil unless the pool has `users`.
	Owns func(user string) bool
	// LastClient returns when the last short session of a service has ended, without health checks. It returns
	// the present time if the agent cannot see sessions. It is nil outside a running agent.
	LastClient func(service string) time.Time
	// FailsBeside reports whether a service fails another part than the named one. It is nil if LastClient is.
	FailsBeside func(service, part string) bool
	// Answers reports whether a service passes its probes. It is nil if LastClient is.
	Answers func(service string) bool
	// MayReplace reports whether a driver may now replace the daemon's process to repair it. It is nil
	// outside a running agent.
	MayReplace func() bool
	// RepairRefusal returns why the members now allow no repair that they have not ordered, or "". It is nil
	// outside a running agent.
	RepairRefusal func() string
}

// Keeps returns why MayReplace forbids a replacement now, or "".
func (a Attempt) Keeps() string {
	switch {
	case a.MayReplace == nil:
		return "only the running agent may replace it"
	case !a.MayReplace():
		return "a freeze, a drain, never_stop or observe mode keeps this process"
	}
	return ""
}

// maxNames is enough to find a name in any one of 256 groups.
const maxNames = 4096

// OwnedName returns a name for which this node may look up a user: the given one, or an invented one of
// the same domain.
func (a Attempt) OwnedName(name string) (string, error) {
	if a.Owns == nil || a.Owns(name) {
		return name, nil
	}
	domain := ""
	if at := strings.LastIndex(name, "@"); at >= 0 {
		domain = name[at:]
	}
	for i := range maxNames {
		if other := fmt.Sprint("roster-check-", i, domain); a.Owns(other) {
			return other, nil
		}
	}
	return "", fmt.Errorf("with `users`, that needs a running agent that owns a name like %s", name)
}

var (
	// ErrNotTried means that the part cannot be tried here or now, or that the daemon refused only this
	// caller. That says nothing about health.
	ErrNotTried = errors.New("not tried")
	// ErrAwaitsClients is the ErrNotTried of the part Clients while it would see a session, but none was done yet.
	ErrAwaitsClients = fmt.Errorf("%w: it waits for a real client", ErrNotTried)
	// ErrPartly means that all succeeded that could be tried. The part passes.
	ErrPartly = errors.New("in part")
	// ErrFull means that the store of the mailboxes has no space left. That closes no service, since
	// users must be able to delete mail.
	ErrFull = errors.New("the store is full")
)

// NotTried returns an ErrNotTried. The text says why, and how to let Roster try the part.
func NotTried(format string, args ...any) error {
	return diagnosis.Errorf("%w: %s", ErrNotTried, diagnosis.Sprintf(format, args...))
}

// Partly returns an ErrPartly. The text says what was tried, and what was not.
func Partly(format string, args ...any) error {
	return diagnosis.Errorf("%w: %s", ErrPartly, diagnosis.Sprintf(format, args...))
}

// Passed reports whether an attempt with this error has passed.
func Passed(err error) bool { return err == nil || errors.Is(err, ErrPartly) }

// Skipped reports whether the error of an attempt leaves the part without a value.
func Skipped(err error) bool { return errors.Is(err, ErrNotTried) || errors.Is(err, ErrFull) }
