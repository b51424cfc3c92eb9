package conformance

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"roster/agent/daemon"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// oneChanges stops one service and starts it again while the other one serves.
func oneChanges(t *fixture) {
	imap, smtp := t.spec.Services[0], t.spec.Services[1]
	before := t.start()
	session := t.dial(smtp, 0)
	stop := t.clients(smtp)
	defer stop()
	for _, mode := range []daemon.Mode{daemon.Closed, daemon.Absent, daemon.Open} {
		t.set(daemon.Set{imap.GetName(): mode, smtp.GetName(): daemon.Open})
		switch {
		case mode == daemon.Open, mode == daemon.Closed && !t.live():
			t.answers(imap)
		default:
			t.refuses(imap)
		}
		t.answers(smtp)
		if t.live() {
			t.unchanged(before)
			session.expectOpen()
		}
		t.expectOneDaemon()
	}
	t.serves()
}

// clients connects to a service repeatedly. stop fails the test if a connection
// was refused, unless the change mode is restart.
func (t *fixture) clients(s *v1.ServiceClaim) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var client sync.WaitGroup
	refused := 0
	client.Go(func() {
		for again := true; again; again = pause.For(ctx, time.Millisecond) {
			conn, err := t.connect(s.GetEndpoints()[0])
			if err == nil {
				_ = awaitGreeting(conn) // without this wait, a slow daemon's queue of connections overflows
				_ = conn.Close()
			} else if errors.Is(err, syscall.ECONNREFUSED) {
				refused++
			}
		}
	})
	return func() {
		cancel()
		client.Wait()
		if refused > 0 && t.Mode != v1.ChangeMode_CHANGE_MODE_RESTART {
			t.Errorf("%d connections to %s were refused", refused, s.GetName())
		}
	}
}

func startsWithPart(t *fixture) {
	imap, smtp := t.spec.Services[0], t.spec.Services[1]
	t.set(daemon.Set{smtp.GetName(): daemon.Open})
	t.answers(smtp)
	t.refuses(imap)
	o := t.observe()
	if !o.Running || o.Services[smtp.GetName()].Mode != daemon.Open || o.Services[imap.GetName()].Mode == daemon.Open {
		t.Fatalf("observed %+v of a daemon with one of two services", o)
	}
	t.start()
	t.expectOneDaemon()
}
