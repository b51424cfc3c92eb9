package virtual

import (
	"fmt"
	"slices"
	"time"

	"roster/integration/virtual/judge"
)

// session is a connection to a daemon.
type session struct {
	id int
	// A short session is busy until ends. A long one has a client, and no end of its own.
	ends   time.Time
	client *longClient
	// slow is true if its login had to wait.
	slow bool
}

// openSession is a session as the agent sees it.
type openSession = struct {
	ID, User int
	Silent   time.Duration
	Slow     bool
}

const slowLogins fault = "logins are slow"

func (d *mailDaemon) add(s session) {
	d.h.w.sessionIDs++
	s.id, s.slow = d.h.w.sessionIDs, d.h.has(slowLogins)
	d.sessions = append(d.sessions, s)
}

func (s session) isOver() bool {
	if s.client != nil {
		return s.client.gone
	}
	return !time.Now().Before(s.ends)
}

// silent returns how long a session has carried no data.
func (s session) silent() time.Duration {
	if s.client == nil {
		return 0
	}
	return time.Since(s.client.lastData)
}

func countLong(all []session) (count int) {
	for _, s := range all {
		if s.client != nil {
			count++
		}
	}
	return count
}

// dropSessions ends the first sessions. The clients of long ones come back.
func (d *mailDaemon) dropSessions(count int) {
	for _, s := range d.sessions[:count] {
		d.h.w.disconnect(s.client)
	}
	d.sessions = d.sessions[count:]
}

// OpenSessions lists the sessions for an agent that evens them out.
func (r driver) OpenSessions(string) (all []openSession, _ error) {
	err := r.do(func(d *mailDaemon) error {
		for _, s := range d.sessions {
			one := openSession{ID: s.id, User: -s.id, Silent: s.silent(), Slow: s.slow}
			if s.client != nil && !d.isCombined() { // only Dovecot ends the sessions of a user together
				one.User = s.client.user
			}
			all = append(all, one)
		}
		return nil
	})
	return all, err
}

// GiveUp ends sessions for an agent that evens them out, and tells the judge.
func (r driver) GiveUp(_ string, ids []int) (ended int) {
	d, w := r.d, r.d.h.w
	w.mu.Lock()
	defer w.mu.Unlock()
	d.sessions = slices.DeleteFunc(d.sessions, func(s session) bool {
		if !slices.Contains(ids, s.id) {
			return false
		}
		ended++
		w.long.givenUp++
		w.log.happens("given-up", fmt.Sprint(w.long.givenUp), d.h.ID)
		w.log.note(judge.Fact{Kind: judge.GivenUp, Node: d.h.ID, Service: d.service, Store: d.store(), Silent: s.silent()})
		w.disconnect(s.client)
		return true
	})
	return ended
}

func (c combined) OpenSessions(service string) ([]openSession, error) {
	return driver{c[0].h.daemon(service)}.OpenSessions(service)
}

func (c combined) GiveUp(service string, ids []int) int {
	return driver{c[0].h.daemon(service)}.GiveUp(service, ids)
}
