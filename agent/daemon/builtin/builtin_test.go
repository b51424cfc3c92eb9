package builtin_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"strconv"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/builtin"
	"roster/agent/daemon/conformance"
	"roster/agent/health/probe"
	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

func TestKeepsTheContract(t *testing.T) {
	conformance.Run(t, func(t *testing.T, spec daemon.Spec) conformance.Subject {
		return conformance.Subject{
			Open: func(t *testing.T) daemon.Driver { return open(t, spec, v1.ChangeMode_CHANGE_MODE_LIVE) },
			Mode: v1.ChangeMode_CHANGE_MODE_LIVE,
		}
	})
}

func TestEveryKnownServiceAnswersItsProbe(t *testing.T) {
	for _, name := range []string{
		"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound", "submission",
		"pop3", "managesieve", "lmtp", "something-else",
	} {
		t.Run(name, func(t *testing.T) {
			spec := conformance.Spec(t, name)
			d := open(t, spec, v1.ChangeMode_CHANGE_MODE_LIVE)
			e := spec.Services[0].GetEndpoints()[0]
			if err := new(probe.Prober).Check(t.Context(), e); !errors.Is(err, probe.ErrRefused) {
				t.Fatalf("before the start: %v", err)
			}
			must(t, d.Set(t.Context(), daemon.Set{name: daemon.Open}))
			must(t, new(probe.Prober).Check(t.Context(), e))
			must(t, d.Close())
			silent, err := net.Listen("tcp", net.JoinHostPort(e.GetHost(), strconv.Itoa(int(e.GetPort()))))
			must(t, err)
			defer silent.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			if err := new(probe.Prober).Check(ctx, e); name != "something-else" && !errors.Is(err, probe.ErrTimeout) {
				t.Fatalf("while it hangs: %v", err)
			}
		})
	}
}

func TestADaemonThatCannotChangeLiveEndsTheSessionsOfAllServices(t *testing.T) {
	for name, mode := range map[string]v1.ChangeMode{"overlap": v1.ChangeMode_CHANGE_MODE_OVERLAP, "restart": v1.ChangeMode_CHANGE_MODE_RESTART} {
		t.Run(name, func(t *testing.T) {
			spec := conformance.Spec(t, "imap", "smtp-inbound")
			d := open(t, spec, mode)
			must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
			before, err := d.Observe(t.Context())
			must(t, err)
			session := dial(t, spec.Services[0])
			must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Open}))
			ended(t, session)
			after, err := d.Observe(t.Context())
			must(t, err)
			if before.Started.Equal(after.Started) {
				t.Error("the restart cannot be seen")
			}
			// A drain does not restart the daemon.
			session = dial(t, spec.Services[0])
			must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Closed}))
			if _, err := session.Write([]byte("a NOOP\r\n")); err != nil {
				t.Fatal(err)
			}
			if _, err := bufio.NewReader(session).ReadString('\n'); err != nil {
				t.Fatalf("the session ended with the drain of another service: %v", err)
			}
		})
	}
}

func TestAStartWithADelayOpensItsPortsLater(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	d := open(t, spec, v1.ChangeMode_CHANGE_MODE_LIVE)
	e := spec.Services[0].GetEndpoints()[0]
	d.SetStartDelay(time.Hour)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	if err := new(probe.Prober).Check(t.Context(), e); !errors.Is(err, probe.ErrRefused) {
		t.Fatalf("during the delay: %v", err)
	}
	must(t, d.Set(t.Context(), daemon.Set{}))
	d.SetStartDelay(10 * time.Millisecond)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	await.Within(t, time.Minute, time.Millisecond, "it opens", func() error { return new(probe.Prober).Check(t.Context(), e) })
}

func TestACrashEndsEverySessionAndIsObserved(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	d := open(t, spec, v1.ChangeMode_CHANGE_MODE_LIVE)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	session, end := dial(t, spec.Services[0]), d.Ended()
	d.Crash()
	<-end
	ended(t, session)
	if o, err := d.Observe(t.Context()); err != nil || o.Running || o.Detail == "" {
		t.Fatalf("observed %+v, %v", o, err)
	}
}

func TestItSpeaksNoTLS(t *testing.T) {
	_, err := builtin.New(daemon.Spec{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Host: "127.0.0.1", Port: 1, Tls: v1.Tls_TLS_IMPLICIT}}}}})
	if err == nil {
		t.Fatal("it was accepted")
	}
}

func open(t *testing.T, spec daemon.Spec, mode v1.ChangeMode) *builtin.Driver {
	t.Helper()
	for _, s := range spec.Services {
		s.ChangeMode = mode
	}
	d, err := builtin.New(spec)
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

// dial opens a session and reads its first line.
func dial(t *testing.T, s *v1.ServiceClaim) net.Conn {
	t.Helper()
	e := s.GetEndpoints()[0]
	conn, err := net.Dial("tcp", net.JoinHostPort(e.GetHost(), strconv.FormatUint(uint64(e.GetPort()), 10)))
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	_, err = bufio.NewReader(conn).ReadString('\n')
	must(t, err)
	return conn
}

// ended fails the test unless the server closed the session.
func ended(t *testing.T, conn net.Conn) {
	t.Helper()
	_, err := io.Copy(io.Discard, conn)
	var n net.Error
	if errors.As(err, &n) && n.Timeout() {
		t.Fatal("the session lives on")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
