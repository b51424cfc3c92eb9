package platform

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

const (
	// In each round, one user saves a message, one receives one, and one sends one. Each is another user,
	// so it does not matter that the twin keeps no user on one host.
	roundEvery = time.Second
	// goodRounds in a row reach each host, and show that clients work.
	goodRounds = 3
	// An operation that takes longer than slowOperation shows a trouble, even if it succeeds.
	slowOperation = 5 * time.Second
	idleSessions  = 6
)

// side is one of the two platforms, with what its clients notice of the present event.
type side struct {
	*fixture
	client platform.Client
	// idle has a session for each idle user, or nil.
	idle          [idleSessions]*idleSession
	crashesBefore []string

	mu         sync.Mutex
	operations []*operation
}

// operation has no end while it runs.
type operation struct {
	span
	err error
}

// idleSession says when and how it has ended.
type idleSession struct{ ended atomic.Pointer[string] }

// harm is what happened on one side during an event.
type harm struct {
	failures       []error
	ended, crashes []string
}

func idleUser(i int) string { return fmt.Sprintf("idle%d@%s", i, accounts.Domain) }

// begin forgets the last event. On a busy platform, it opens the idle sessions that are missing.
func (s *side) begin(busy bool) {
	s.operations, s.crashesBefore = nil, s.crashes()
	for i, session := range s.idle {
		if busy && session == nil {
			cluster.Until(s.T, platform.Bound, "a session is idle", func() error { return s.openIdle(i) })
		}
	}
}

func (s *side) openIdle(i int) error {
	conn, err := s.client.Login(idleUser(i), accounts.Password)
	if err != nil {
		return err
	}
	s.T.Cleanup(func() { _ = conn.Close() })
	if err := errors.Join(conn.Select(), conn.Begin("IDLE"), conn.SetDeadline(time.Time{})); err != nil {
		return err
	}
	session := &idleSession{}
	s.idle[i] = session
	go func() {
		err := conn.AwaitEnd()
		session.ended.Store(new(fmt.Sprintf("%s at %s: %v", idleUser(i), time.Now().Format(time.TimeOnly), err)))
	}()
	return nil
}

// end returns the harm since begin. The clients must have stopped.
func (s *side) end() (h harm) {
	for _, o := range s.operations {
		if o.err != nil {
			h.failures = append(h.failures, o.err)
		}
	}
	for i, session := range s.idle {
		if session != nil && session.ended.Load() != nil {
			h.ended = append(h.ended, *session.ended.Load()+"\n"+s.lastLines(idleUser(i)))
			s.idle[i] = nil
		}
	}
	h.crashes = slices.DeleteFunc(s.crashes(), func(line string) bool { return slices.Contains(s.crashesBefore, line) })
	return h
}

// lastLines returns what each Dovecot has last said about a user.
func (s *side) lastLines(user string) (text string) {
	for _, h := range s.Hosts {
		text += h.Sh("grep -F " + user + " /var/log/dovecot.log | tail -n 2")
	}
	return text
}

func (s *side) crashes() (lines []string) {
	for _, h := range s.Hosts {
		for _, line := range h.Crashes() {
			lines = append(lines, h.Name+": "+line)
		}
	}
	return lines
}

// startClients begins the same rounds on both sides, however many hang. stop waits for their ends.
func (w *pair) startClients(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for more := true; more; more = pause.For(ctx, roundEvery) {
			for _, s := range []*side{w.roster, w.twin} {
				for _, work := range []func(string) error{s.client.Save, s.client.Receive, s.client.Send} {
					running.Go(func() { s.do(func() error { return work(s.NextUser()) }) })
				}
			}
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// do does an operation, and notes its result.
func (s *side) do(work func() error) {
	o := &operation{from: time.Now()}
	s.mu.Lock()
	s.operations = append(s.operations, o)
	s.mu.Unlock()
	err := work()
	s.mu.Lock()
	defer s.mu.Unlock()
	o.to, o.err = time.Now(), err
}

// worksSince returns nil if the latest rounds have worked, and began after a time.
func (s *side) worksSince(since time.Time) error {
	const enough = 3 * goodRounds
	s.mu.Lock()
	defer s.mu.Unlock()
	good := 0
	for _, o := range slices.Backward(s.operations) {
		switch running := o.to.IsZero(); {
		case o.from.Before(since):
		case o.err != nil:
			return o.err
		case running && good > 0:
			return errors.New("an operation hangs")
		case !running:
			good++
		}
		if good == enough {
			return nil
		}
	}
	return fmt.Errorf("only %d operations have worked", good)
}

// troubles returns when clients failed or waited. A message that has not arrived is noticed late, so an
// operation says nothing about the time after slowOperation.
func (s *side) troubles() (all []span) {
	for _, o := range s.operations {
		if took := o.to.Sub(o.from); o.err != nil || took > slowOperation {
			all = append(all, span{o.from, o.from.Add(min(took, slowOperation))})
		}
	}
	return all
}

// visitAsLeavers opens a session on each host, for a user whom an event will delete.
func (s *side) visitAsLeavers() (leave func()) {
	var sessions []*testmail.IMAP
	for i, user := range []string{leavingCustomer, leavingUser} {
		session, err := s.ClientOf(s.Hosts[i].Net.Address).Login(user, accounts.Password)
		s.Must(err)
		s.Must(session.Select())
		sessions = append(sessions, session)
	}
	return func() {
		for _, session := range sessions {
			_ = session.Close()
		}
	}
}
