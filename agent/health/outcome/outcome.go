// Package outcome is the part `clients` of a default check. It sends nothing to a daemon. It reads the daemon's log,
// and judges how the sessions of real clients have ended. So it finds faults that no other part tries.
//
// The package must not know a mail server: that reads its own lines, as a [Log]. Begin reading at Watch.Part, and
// then read tally.go, which has the rules.
package outcome

import (
	"context"
	"time"

	"roster/agent/host/logtail"
	"roster/internal/health/checkpart"
)

// Ending says how a session has ended. A session that the server has refused for its client's fault has none.
type Ending uint8

const (
	// Done means that the client got its work done.
	Done Ending = iota + 1
	// Failed means that the client got nothing done, by the server's own failure.
	Failed
	// Troubled means that something went wrong for a real user. The log does not show whose fault or how bad that was.
	Troubled
)

// Session is a real client's session with a service.
type Session struct {
	Service string
	Ending  Ending
	// Subject names the user or the recipient whose own fault might explain a failure. It stays in memory.
	Subject string
	// Sign says how a failure showed. Reports have it, so it has no text of a client, and no name.
	Sign string
	// Began is when the agent read the session's first line.
	Began time.Time
}

// Line is a kind of line in a log.
type Line uint8

const (
	// Other is a line that says nothing about sessions, or is from another program.
	Other Line = iota
	// OfSession is a line about any session, even a probe. It shows that the agent reads the right log.
	OfSession
	// Loaded says that the daemon has started, or has read its config again.
	Loaded
)

// Log is the log of one daemon. Calls never overlap.
type Log interface {
	// Locate reads the daemon's config. It is called again after each start and reload.
	Locate(context.Context) (Source, error)
	// Read takes the next line. A client's text in it must never decide how a session has ended.
	Read(line string, now time.Time) Line
	// Ended returns the sessions whose ending has become known since its last call, in that order.
	Ended(attempt checkpart.Attempt, now time.Time) []Session
	// Forget discards all sessions that Read has seen.
	Forget()
}

// Source says where a daemon's log is.
type Source struct {
	// PIDFile has the id of the daemon's main process.
	PIDFile string
	// Place returns the log of that process.
	Place func(pid int) logtail.Place
	// Unreadable says why Read would not understand its lines, or is nil.
	Unreadable error
}
