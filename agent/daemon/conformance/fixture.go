package conformance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
	v1 "roster/proto/roster/v1"
)

// fixture is one running test.
type fixture struct {
	*testing.T
	Subject
	spec   daemon.Spec
	driver daemon.Driver
}

func (t *fixture) must(what string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func (t *fixture) eventually(what string, check func() error) {
	t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			t.Fatalf("%s: still not after %v: %v", what, waitTimeout, err)
		}
		time.Sleep(5 * time.Millisecond) // a driver has no other way to tell
	}
}

// all returns a set with the same mode for every service.
func (t *fixture) all(mode daemon.Mode) daemon.Set {
	set := make(daemon.Set)
	for _, s := range t.spec.Services {
		set[s.GetName()] = mode
	}
	return set
}

func (t *fixture) set(want daemon.Set) {
	t.Helper()
	t.must(fmt.Sprintf("set %v", want), t.driver.Set(t.Context(), want))
}

// start opens all services and waits until they answer.
func (t *fixture) start() daemon.Observation {
	t.Helper()
	t.set(t.all(daemon.Open))
	return t.serves()
}

// serves waits until all services answer and the driver reports them as Open.
func (t *fixture) serves() daemon.Observation {
	t.Helper()
	t.answers(t.spec.Services...)
	var o daemon.Observation
	t.eventually("all services are open", func() error {
		o = t.observe()
		for name, s := range o.Services {
			if s.Mode != daemon.Open {
				return fmt.Errorf("%s: %+v", name, o)
			}
		}
		return nil
	})
	if !o.Running || o.Adoptable {
		t.Fatalf("observed %+v of a daemon that serves", o)
	}
	return o
}

func (t *fixture) observe() daemon.Observation {
	t.Helper()
	o, err := t.driver.Observe(t.Context())
	t.must("observe", err)
	if len(o.Services) != len(t.spec.Services) {
		t.Fatalf("observed %+v, not every service", o)
	}
	return o
}

func (t *fixture) connect(e *v1.Endpoint) (net.Conn, error) {
	dial := t.Dial
	if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	return dial(ctx, "tcp", address(e))
}

// answers waits until each service sends a greeting on all of its endpoints.
func (t *fixture) answers(services ...*v1.ServiceClaim) {
	t.Helper()
	for _, e := range (daemon.Spec{Services: services}).Endpoints(nil) {
		t.eventually(e.GetService()+" answers", func() error {
			conn, err := t.connect(e)
			if err != nil {
				return err
			}
			defer func() { _ = conn.Close() }()
			return awaitGreeting(conn)
		})
	}
}

// awaitGreeting reads one line. It leaves time for another try, since the kernel tells a client
// nothing if a listener closes during the handshake.
func awaitGreeting(conn net.Conn) error {
	_ = conn.SetDeadline(time.Now().Add(waitTimeout / 6))
	_, err := bufio.NewReader(conn).ReadString('\n')
	return err
}

// refuses waits until each service refuses connections on all of its endpoints.
func (t *fixture) refuses(services ...*v1.ServiceClaim) {
	t.Helper()
	for _, e := range (daemon.Spec{Services: services}).Endpoints(nil) {
		t.eventually(e.GetService()+" refuses connections", func() error {
			conn, err := t.connect(e)
			if err == nil {
				_ = conn.Close()
				return errors.New("it accepted one")
			}
			if !errors.Is(err, syscall.ECONNREFUSED) {
				return err
			}
			return nil
		})
	}
}

// counts waits until the driver's session count for s equals want.
func (t *fixture) counts(s *v1.ServiceClaim, want uint32) {
	t.Helper()
	t.eventually(fmt.Sprintf("%d sessions of %s", want, s.GetName()), func() error {
		switch got := t.observe().Services[s.GetName()].Sessions; {
		case got == nil:
			return errors.New("counted nothing")
		case *got != want:
			return fmt.Errorf("counted %d", *got)
		}
		return nil
	})
}

// expectOneDaemon waits until the daemon has exactly one process tree.
func (t *fixture) expectOneDaemon() {
	t.Helper()
	if !t.Outlives {
		return
	}
	t.eventually("one daemon is left", func() error {
		pid := t.observe().PID
		if pid == 0 {
			return nil // this driver does not report a pid
		}
		serving, err := procfs.Find(int(pid))
		if err != nil {
			return err
		}
		family := serving.Family()
		for _, id := range procfs.All() {
			if !slices.Contains(family, id) && id.Environment("ROSTER_DAEMON") == t.spec.Owner+"/"+t.spec.Name {
				return fmt.Errorf("process %d runs beside %d", id.PID, pid)
			}
		}
		return nil
	})
}

// session is a client's connection.
type session struct {
	t    *fixture
	conn net.Conn
	in   *bufio.Reader
	smtp bool
}

// dial opens a session at an endpoint and reads the greeting.
func (t *fixture) dial(s *v1.ServiceClaim, endpoint int) *session {
	t.Helper()
	conn, err := t.connect(s.GetEndpoints()[endpoint])
	t.must("dial", err)
	t.Cleanup(func() { _ = conn.Close() })
	c := &session{t: t, conn: conn, in: bufio.NewReader(conn), smtp: strings.HasPrefix(s.GetName(), "smtp")}
	_, err = c.line()
	t.must("greeting", err)
	return c
}

func (s *session) line() (string, error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(waitTimeout))
	return s.in.ReadString('\n')
}

func (s *session) send(imap, smtp string) {
	s.t.Helper()
	if !s.smtp {
		smtp = imap
	}
	_, err := s.conn.Write([]byte(smtp + "\r\n"))
	s.t.must("an open session: write", err)
}

// expectOpen checks that the server still answers in the session.
func (s *session) expectOpen() {
	s.t.Helper()
	s.send("x NOOP", "NOOP")
	answer, err := s.line()
	s.t.must("an open session: read", err)
	if !strings.HasPrefix(answer, "x OK") && !strings.HasPrefix(answer, "250") {
		s.t.Fatalf("an open session answered %q", answer)
	}
}

// expectClosed waits until the server closes the session.
func (s *session) expectClosed() {
	s.t.Helper()
	for {
		if _, err := s.line(); err != nil {
			if n, ok := errors.AsType[net.Error](err); ok && n.Timeout() {
				s.t.Fatal("the session lives on")
			}
			return
		}
	}
}

// end says goodbye and closes the session from the client's side.
func (s *session) end() {
	s.t.Helper()
	s.send("x LOGOUT", "QUIT")
	s.expectClosed()
	_ = s.conn.Close()
}
