// Package sessions ends the sessions of a service at an even pace: the quiet ones of a drain or of a
// node above its share, or all of them. A session is quiet if it carried no data for some time, and the server has answered the
// client's last data or the client is lost. The kernel knows all that for every connection, so this
// works for any daemon and with TLS.
//
// The package owns that rule, the pace, and when a process must say goodbye. It must not know
// assignments, drivers or members. Begin reading at Ender. Linux only.
package sessions

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
	v1 "roster/proto/roster/v1"
)

const (
	// longestSpread limits the time over which sessions that are quiet together are ended.
	longestSpread = 30 * time.Second
	// stuckAfter is how long a process that works needs at most to read a client's data.
	stuckAfter = 2 * time.Second
	// timesDiffer is how much later than it was the kernel's last data may seem, since reading the list takes time.
	timesDiffer = 500 * time.Millisecond
	// lookWithin limits the look before each round of EndAll, since the daemon may hang.
	lookWithin = time.Second
)

// Ender follows the sessions of one service while they are ended. About once a second, call EndAll,
// or Look and then EndQuiet. An Ender is for one goroutine.
type Ender struct {
	// Idle is how long a session must carry no data.
	Idle time.Duration
	// Remote leaves the connections from this host alone.
	Remote bool
	// Server describes the processes that can say goodbye.
	Server mailserver.SessionProcesses

	endpoints []*v1.Endpoint
	now       time.Time
	sessions  map[string]session // by inode
	family    family
	pace      pace
	// probed is when ProbeClients last had its turn.
	probed time.Time
}

// session is one connection.
type session struct {
	sockets.Connection
	activity
}

// Look reads the sessions at the endpoints. After an error, no session is quiet.
func (e *Ender) Look(ctx context.Context, endpoints []*v1.Endpoint) error {
	e.endpoints = endpoints
	if err := e.read(); err != nil || len(e.sessions) == 0 {
		return err
	}
	e.family.look(ctx, e.Server, e.sessions)
	return e.read() // asking the server takes time, in which a session may become busy
}

func (e *Ender) read() error {
	all, err := sockets.Connections(e.endpoints)
	if e.Remote {
		all = sockets.Remote(all)
	}
	e.update(all, time.Now())
	return err
}

func (e *Ender) update(all []sockets.Connection, now time.Time) {
	was := e.sessions
	e.now, e.sessions = now, make(map[string]session, len(all))
	for _, c := range all {
		before := was[c.Inode]
		if !before.Answered && !before.Tied {
			before = session{} // the next data is the answer, whatever its size
		}
		e.sessions[c.Inode] = session{c, before.next(c.Received, c.Sent, now.Add(-c.Silent), e.Server.Keepalive)}
	}
}

func (e *Ender) silent(a activity) bool { return !a.last.IsZero() && e.now.Sub(a.last) >= e.Idle }

// waits reports whether the client may wait for the server.
func (s session) waits() bool { return (!s.Answered || s.Pending) && !s.lost() }

func (e *Ender) quiet(s session) bool { return e.silent(s.activity) && !s.waits() }

// AllQuiet reports whether the last Look found at least count sessions, and only quiet ones.
// count is the daemon's own number of sessions.
func (e *Ender) AllQuiet(count int) bool {
	for _, s := range e.sessions {
		if !e.quiet(s) {
			return false
		}
	}
	return len(e.sessions) >= count
}

// EndQuiet ends as many quiet sessions as the pace allows now. endAny ends some of the daemon's count
// sessions in the daemon's own way, or returns errors.ErrUnsupported. It cannot choose among
// them, so it is used only if all are quiet.
func (e *Ender) EndQuiet(count int, endAny func(most int) error) error {
	most := e.pace.allows(e.now, len(e.sessions), min(e.Idle, longestSpread))
	if most == 0 {
		return nil
	}
	if e.AllQuiet(count) {
		if err := endAny(most); !errors.Is(err, errors.ErrUnsupported) {
			e.pace.spend(most)
			return err
		}
	}
	ended := e.family.kick(most, math.MaxInt, e.quietProcess)
	reset := e.unowned(most-ended, e.quiet)
	e.pace.spend(ended + len(reset))
	return sockets.Reset(reset)
}

// unowned returns up to most sessions that may end, and that no process of the server will end.
func (e *Ender) unowned(most int, mayEnd func(session) bool) (found []sockets.Connection) {
	owned := e.family.owned(e.sessions)
	for inode, s := range e.sessions {
		if len(found) < most && mayEnd(s) && !owned[inode] {
			found = append(found, s.Connection)
		}
	}
	return found
}

// EndAll ends as many of count sessions as the pace allows now, quiet or not, so that none is left
// after within. It prefers endAny, as in EndQuiet, then the server's goodbye, and else resets connections.
func (e *Ender) EndAll(ctx context.Context, endpoints []*v1.Endpoint, count int, within time.Duration, endAny func(most int) error) error {
	most := min(count, e.pace.allows(time.Now(), count, max(within, time.Millisecond)))
	if e.pace.spend(most); most == 0 {
		return nil
	}
	if err := endAny(most); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, lookWithin)
	defer cancel()
	if e.Look(ctx, endpoints) == nil && len(e.sessions) > 0 && len(e.family.processes) > 0 {
		return e.dismiss(most)
	}
	destroy := sockets.Destroy
	if e.Remote {
		destroy = sockets.DestroyRemote
	}
	_, err := destroy(endpoints, most)
	return err
}

// dismiss makes a server that may hang end up to most sessions. It also resets up to most sessions
// that the server cannot end, or has not ended in time.
func (e *Ender) dismiss(most int) error {
	left := most
	for _, p := range e.family.processes { // not by user, since one user may have all sessions
		if left > 0 && len(p.connections) > 0 && p.kicked.IsZero() {
			p.kick()
			left--
		}
	}
	return sockets.Reset(e.unowned(most, func(session) bool { return true }))
}

// quietProcess reports whether the session of one of the server's processes is quiet. The process
// tells more than the kernel does: one that waits for its client works on no command.
//
// If its session is one of several connections, the process must have moved no data itself, and none of
// those that wait may be its own.
func (e *Ender) quietProcess(p *process) bool {
	listens, known := p.listens()
	own := p.current()
	all, mayWait := true, false
	for _, inode := range p.connections {
		if s, open := e.sessions[inode]; open {
			s.Answered = s.Answered || s.Tied && listens
			all = all && e.quiet(s)
			mayWait = mayWait || e.mayWaitFor(s, own)
		}
	}
	return (listens || !known) && (all || len(p.connections) > 1 && !mayWait && e.silent(own))
}

// mayWaitFor reports whether a connection of a shared login process waits, and may belong to a process with
// some activity. It belongs to another one if the login process has passed on its data, and this one has
// done nothing since. Among many connections, some always wait.
func (e *Ender) mayWaitFor(s session, process activity) bool {
	if !s.waits() || s.Silent < min(e.Idle, stuckAfter) {
		return false
	}
	return s.Pending || process.last.After(e.now.Add(-s.Silent-timesDiffer))
}

// activity says when a connection or a process last moved data.
type activity struct {
	received, sent uint64
	last           time.Time
}

// overheads are the bytes around a keepalive: in plain text, and in a TLS record of 1.2 with ChaCha20,
// of 1.3, and of 1.2 with AES-GCM.
var overheads = []uint64{0, 21, 22, 29}

// next returns the activity after new counts of bytes. moved is when they last changed.
func (a activity) next(received, sent uint64, moved time.Time, keepalive string) activity {
	sentNothing := sent == a.sent || slices.Contains(overheads, sent-a.sent-uint64(len(keepalive)))
	if !a.last.IsZero() && received == a.received && sentNothing {
		moved = a.last
	}
	return activity{received, sent, moved}
}

// pace spreads the ends of sessions over time, so that the other nodes get the logins gradually.
type pace struct {
	// rate is in sessions a second. It never falls, so the last sessions end as fast as the first.
	rate, credit float64
	last         time.Time
}

// allows returns how many sessions may end now, if all open ones are to end within spread.
func (p *pace) allows(now time.Time, open int, spread time.Duration) int {
	p.rate = max(p.rate, 1, float64(open)/spread.Seconds())
	passed := min(now.Sub(p.last), 2*time.Second)
	if p.last.IsZero() {
		passed = time.Second
	}
	// Whole sessions that were not ended earlier are not made up for.
	p.credit, p.last = min(p.credit, math.Mod(p.credit, 1))+p.rate*passed.Seconds(), now
	return max(0, int(p.credit))
}

func (p *pace) spend(sessions int) { p.credit -= float64(sessions) }
