// Package quiet ends the quiet sessions of a draining service at an even pace. A session is
// quiet if it carried no data for some time, and the server has answered the client's last data.
// The kernel knows both for every connection, so this works for any daemon and with TLS.
//
// The package owns that rule, the pace, and how Dovecot says goodbye. It must not know
// assignments, drivers or members. Begin reading at Drain. Linux only.
package quiet

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

const (
	// longestSpread limits the time over which sessions that are quiet together are ended.
	longestSpread = 30 * time.Second
	// stuckAfter is how long a process that works needs at most to read a client's data.
	stuckAfter = 2 * time.Second
)

// Drain follows the sessions of one service during one drain. Call Look about once a second,
// and End after it. A Drain is for one goroutine.
type Drain struct {
	// Idle is how long a session must carry no data.
	Idle time.Duration
	// Remote leaves the connections from this host alone.
	Remote bool

	endpoints []*v1.Endpoint
	now       time.Time
	sessions  map[string]session // by inode
	dovecot   dovecot
	pace      pace
}

// session is one connection.
type session struct {
	sockets.Connection
	activity
}

// Look reads the sessions at the endpoints. After an error, no session is quiet.
func (d *Drain) Look(ctx context.Context, endpoints []*v1.Endpoint) error {
	d.endpoints = endpoints
	if err := d.read(); err != nil || len(d.sessions) == 0 {
		return err
	}
	d.dovecot.look(ctx, d.sessions)
	return d.read() // asking Dovecot takes time, in which a session may become busy
}

func (d *Drain) read() error {
	all, err := sockets.Connections(d.endpoints)
	if d.Remote {
		all = sockets.Remote(all)
	}
	d.update(all, time.Now())
	return err
}

func (d *Drain) update(all []sockets.Connection, now time.Time) {
	was := d.sessions
	d.now, d.sessions = now, make(map[string]session, len(all))
	for _, c := range all {
		before := was[c.Inode]
		if !before.Answered && !before.Tied {
			before = session{} // the next data is the answer, whatever its size
		}
		d.sessions[c.Inode] = session{c, before.next(c.Received, c.Sent, now.Add(-c.Silent))}
	}
}

func (d *Drain) silent(a activity) bool { return !a.last.IsZero() && d.now.Sub(a.last) >= d.Idle }

// waits reports whether the client may wait for the server.
func (s session) waits() bool { return !s.Answered || s.Pending }

func (d *Drain) quiet(s session) bool { return d.silent(s.activity) && !s.waits() }

// AllQuiet reports whether the last Look found at least count sessions, and only quiet ones.
// count is the daemon's own number of sessions.
func (d *Drain) AllQuiet(count int) bool {
	for _, s := range d.sessions {
		if !d.quiet(s) {
			return false
		}
	}
	return len(d.sessions) >= count
}

// End ends as many quiet sessions as the pace allows now. endAny ends some of the daemon's count
// sessions in the daemon's own way, or returns errors.ErrUnsupported. It cannot choose among
// them, so it is used only if all are quiet.
func (d *Drain) End(count int, endAny func(most int) error) error {
	most := d.pace.allows(d.now, len(d.sessions), min(d.Idle, longestSpread))
	if most == 0 {
		return nil
	}
	if d.AllQuiet(count) {
		if err := endAny(most); !errors.Is(err, errors.ErrUnsupported) {
			d.pace.spend(most)
			return err
		}
	}
	ended := d.dovecot.kick(most, d.quietProcess)
	var reset []sockets.Connection
	owned := d.dovecot.owned()
	for inode, s := range d.sessions {
		if ended+len(reset) < most && d.quiet(s) && !owned[inode] {
			reset = append(reset, s.Connection)
		}
	}
	d.pace.spend(ended + len(reset))
	return sockets.Reset(reset)
}

// Kick makes Dovecot end up to most sessions, quiet or not, and returns how many. It is for the
// end of a drain.
func (d *Drain) Kick(most int) int {
	return d.dovecot.kick(most, func(*process) bool { return true })
}

// Dismiss makes a Dovecot that may hang end up to most sessions, quiet or not. It also resets up to
// most sessions that Dovecot cannot end, or has not ended in time. It returns errors.ErrUnsupported
// if the last Look found no session of Dovecot.
func (d *Drain) Dismiss(most int) error {
	if len(d.sessions) == 0 || len(d.dovecot.processes) == 0 {
		return errors.ErrUnsupported
	}
	left := most
	for _, p := range d.dovecot.processes { // not by user, since one user may have all sessions
		if left > 0 && len(p.connections) > 0 && p.kicked.IsZero() {
			p.kick()
			left--
		}
	}
	var reset []sockets.Connection
	owned := d.dovecot.owned()
	for inode, s := range d.sessions {
		if len(reset) < most && !owned[inode] {
			reset = append(reset, s.Connection)
		}
	}
	return sockets.Reset(reset)
}

// quietProcess reports whether the session of one of Dovecot's processes is quiet. The process
// tells more than the kernel does: one that waits for its client works on no command.
//
// If its session is one of several connections, the process must have moved no data itself. Data
// may then still wait in the login process, so none of these connections may be stuck.
func (d *Drain) quietProcess(p *process) bool {
	listens, known := p.listens()
	all, stuck := true, false
	for _, inode := range p.connections {
		if s, open := d.sessions[inode]; open {
			s.Answered = s.Answered || s.Tied && listens
			all = all && d.quiet(s)
			stuck = stuck || s.waits() && s.Silent >= min(d.Idle, stuckAfter)
		}
	}
	return (listens || !known) && (all || len(p.connections) > 1 && !stuck && d.silent(p.current()))
}

// activity says when a connection or a process last moved data.
type activity struct {
	received, sent uint64
	last           time.Time
}

// keepaliveSizes are the sizes of Dovecot's line "* OK Still here": in plain text, and as a TLS
// record of 1.2 with ChaCha20, of 1.3, and of 1.2 with AES-GCM. Dovecot sends it only in IDLE.
// Its progress messages for long commands have other sizes.
var keepaliveSizes = []uint64{17, 17 + 21, 17 + 22, 17 + 29}

// next returns the activity after new counts of bytes. moved is when they last changed.
func (a activity) next(received, sent uint64, moved time.Time) activity {
	if !a.last.IsZero() && received == a.received && (sent == a.sent || slices.Contains(keepaliveSizes, sent-a.sent)) {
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
