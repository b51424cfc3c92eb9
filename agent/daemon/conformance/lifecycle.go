package conformance

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

func neverStarted(t *fixture) {
	o := t.observe()
	if o.Running || o.Adoptable || o.PID != 0 {
		t.Fatalf("observed %+v of a daemon that was never started", o)
	}
	for name, s := range o.Services {
		if s.Mode != daemon.Absent {
			t.Errorf("%s: observed %+v", name, s)
		}
	}
	t.refuses(t.spec.Services[0])
}

func setStarts(t *fixture) {
	t.start()
	t.expectOneDaemon()
}

func setAgain(t *fixture) {
	before := t.start()
	session := t.dial(t.spec.Services[0], 0)
	t.set(t.all(daemon.Open))
	t.unchanged(before)
	session.expectOpen()
}

// unchanged checks that the same process still serves.
func (t *fixture) unchanged(before daemon.Observation) {
	t.Helper()
	if o := t.observe(); !o.Running || o.PID != before.PID || !o.Started.Equal(before.Started) {
		t.Fatalf("observed %+v, before it was %+v: a second copy or a restart", o, before)
	}
}

func countsSessions(t *fixture) {
	t.start()
	imap := t.spec.Services[0]
	t.counts(imap, 0)
	first, second := t.dial(imap, 0), t.dial(imap, 1)
	t.counts(imap, 2)
	for _, other := range t.spec.Services[1:] {
		t.counts(other, 0)
	}
	first.end()
	t.counts(imap, 1)
	second.end()
	t.counts(imap, 0)
}

func closedKeepsSessions(t *fixture) {
	before := t.start()
	session := t.dial(t.spec.Services[0], 0)
	t.set(t.all(daemon.Closed))
	for _, s := range t.spec.Services {
		if t.live() {
			t.refuses(s)
		} else {
			t.answers(s)
		}
		mode := t.observe().Services[s.GetName()].Mode
		if refuses := mode == daemon.Closed; refuses != t.live() {
			t.Fatalf("%s is seen as %v", s.GetName(), mode)
		}
	}
	session.expectOpen()
	t.set(t.all(daemon.Open))
	t.serves()
	t.unchanged(before)
	session.expectOpen()
}

func absentStops(t *fixture) {
	t.set(t.all(daemon.Absent))
	t.start()
	session := t.dial(t.spec.Services[0], 0)
	t.set(t.all(daemon.Closed))
	t.set(t.all(daemon.Absent))
	session.expectClosed()
	t.refuses(t.spec.Services...)
	if o := t.observe(); o.Running || o.Adoptable || o.Crashed || o.Unfinished || o.Detail != "" {
		t.Fatalf("observed %+v of a daemon that was stopped", o)
	}
	t.set(t.all(daemon.Absent))
	t.start()
}

func idleRuns(t *fixture) {
	for range 2 { // first it is stopped, and then it serves
		t.set(daemon.Set{daemon.Idle: daemon.Closed})
		t.eventually("it runs without a service", func() error {
			o := t.observe()
			if !o.Running || o.Services["imap"].Mode != daemon.Absent {
				return fmt.Errorf("observed %+v", o)
			}
			return nil
		})
		t.start()
	}
}

func portTaken(t *fixture) {
	e := t.spec.Services[0].GetEndpoints()[1]
	l, err := net.Listen("tcp", address(e))
	t.must("listen", err)
	defer func() { _ = l.Close() }()
	if err := t.driver.Set(t.Context(), t.all(daemon.Open)); !errors.Is(err, daemon.ErrPortTaken) {
		t.Fatalf("set where another program listens: %v", err)
	}
	if o := t.observe(); o.Running || o.Adoptable {
		t.Fatalf("observed %+v, but it is another program that listens", o)
	}
	t.set(t.all(daemon.Absent))
	conn, err := net.Dial("tcp", l.Addr().String())
	t.must("the other program was touched: dial", err)
	_ = conn.Close()
	_ = l.Close()
	t.start()
}

func unknownService(t *fixture) {
	if err := t.driver.Set(t.Context(), daemon.Set{"gopher": daemon.Open}); err == nil {
		t.Fatal("set accepted a service that the daemon does not have")
	}
}

func endIsReported(t *fixture) {
	w, ok := t.driver.(daemon.Watcher)
	if !ok {
		t.Skip("this driver does not watch")
	}
	if w.Ended() != nil {
		t.Fatal("a daemon that does not run has an end to wait for")
	}
	t.start()
	ended := w.Ended()
	if ended == nil {
		t.Fatal("a daemon that runs has no end to wait for")
	}
	select {
	case <-ended:
		t.Fatal("ended while it runs")
	default:
	}
	t.set(t.all(daemon.Absent))
	select {
	case <-ended:
	case <-time.After(waitTimeout):
		t.Fatal("it does not end")
	}
	// Otherwise a caller that waits in a loop would use the whole CPU.
	if w.Ended() != nil {
		t.Fatal("a daemon that has ended has an end to wait for")
	}
	t.start()
	if again := w.Ended(); again == nil || again == ended {
		t.Fatal("a daemon that was started again has no end of its own to wait for")
	}
}

func killed(t *fixture) {
	before := t.start()
	if !t.Outlives || before.PID == 0 {
		t.Skip("there is no process to kill")
	}
	t.must("kill", syscall.Kill(int(before.PID), syscall.SIGKILL))
	t.eventually("its end is seen", func() error {
		if t.observe().Running {
			return errors.New("it is seen as running")
		}
		return nil
	})
	if after := t.start(); after.PID == before.PID {
		t.Fatalf("observed %+v after it was killed", after)
	}
	t.expectOneDaemon()
}

func closedRefuses(t *fixture) {
	t.must("close", t.driver.Close())
	if err := t.driver.Set(t.Context(), t.all(daemon.Open)); !errors.Is(err, daemon.ErrClosed) {
		t.Fatalf("set after close: %v", err)
	}
	if _, err := t.driver.Observe(t.Context()); !errors.Is(err, daemon.ErrClosed) {
		t.Fatalf("observe after close: %v", err)
	}
	t.must("close again", t.driver.Close())
}

// live reports whether one service can change without an effect on the others.
func (s Subject) live() bool {
	return s.Mode == v1.ChangeMode_CHANGE_MODE_LIVE || s.Mode == v1.ChangeMode_CHANGE_MODE_GATE
}
