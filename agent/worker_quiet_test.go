package agent

import (
	"context"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/worker"
	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

// The kernel's clock is real, so these tests cannot use virtual time.
const (
	testIdle  = 100 * time.Millisecond
	quietWait = time.Minute
)

// quietFixture is a fake daemon whose services share one real port with one real session.
type quietFixture struct {
	*fixture
	member *member
	client net.Conn
	server chan net.Conn
}

func newQuietFixture(t *testing.T, greeting string, services ...string) *quietFixture {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	r := &quietFixture{fixture: oneDaemon(t, live, services...), server: make(chan net.Conn, 10)}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = io.WriteString(conn, greeting)
			r.server <- conn
			go func() { _, _ = io.Copy(io.Discard, conn); conn.Close() }()
		}
	}()
	if r.client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.client.Close() })
	r.cfg.Daemons[0].Services[0].Endpoints[0].Port = uint32(l.Addr().(*net.TCPAddr).Port)
	r.driver.change(services[0], func(s *fakeService) { s.running, s.sessions, s.ended = true, 1, make(chan struct{}) })
	r.member = r.net.member(t, "127.0.0.1:1")
	return r
}

// ask sends a set whose drains have drain_idle.
func (r *quietFixture) ask(generation uint64, wants ...any) {
	next := set(generation, wants...)
	for _, a := range next.GetAssignments() {
		a.DrainIdle, a.DrainTimeout = durationpb.New(testIdle), durationpb.New(time.Hour)
	}
	r.member.sendSet(next)
}

func (r *quietFixture) until(what string, holds func() bool) {
	r.t.Helper()
	await.True(r.t, quietWait, what, holds)
}

// keepsSession checks that the session outlasts two rounds of the drain.
func (r *quietFixture) keepsSession(service string) {
	r.t.Helper()
	r.until("it drains", r.hasState(service, isDraining))
	for end := time.Now().Add(2*decide.CountEvery + testIdle); time.Now().Before(end); <-time.After(testIdle) {
		if is := r.driver.state(service); is.sessions != 1 || !is.running {
			r.t.Fatalf("the session was ended: %+v", is)
		}
	}
}

func TestADrainEndsAQuietSessionButNotDuringItsDelay(t *testing.T) {
	r := newQuietFixture(t, "* OK\r\n", "imap")
	next := set(7, "imap", draining)
	next.Assignments[0].DrainIdle, next.Assignments[0].DrainDelay = durationpb.New(testIdle), durationpb.New(time.Hour)
	r.member.sendSet(next)
	r.start()
	r.keepsSession("imap")
	r.ask(8, "imap", draining)
	r.until("it is drained", r.hasState("imap", isDrained))
}

func TestAnAgentRefusesDrainIdleByTheProtocolWhateverTheName(t *testing.T) {
	for name, greeting := range map[string]string{"submission": "", "pop3": "", "relay": "220 ESMTP\r\n", "fetch": "+OK\r\n"} {
		t.Run(name, func(t *testing.T) {
			r := newQuietFixture(t, greeting, name)
			r.ask(7, name, draining)
			r.start()
			r.keepsSession(name)
			r.until("it says why", func() bool {
				return slices.ContainsFunc(r.report(name).GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == worker.WarnDrainIdle })
			})
		})
	}
	t.Run("another protocol", func(t *testing.T) {
		r := newQuietFixture(t, "* OK\r\n", "archive")
		r.ask(7, "archive", draining)
		r.start()
		r.until("it is drained", r.hasState("archive", isDrained))
	})
}

// uncounted is a driver that cannot count sessions.
type uncounted struct{ fakeDaemon }

func (d uncounted) Observe(ctx context.Context) (daemon.Observation, error) {
	seen, err := d.fakeDaemon.Observe(ctx)
	seen.Services["imap"] = daemon.Service{Mode: seen.Services["imap"].Mode}
	return seen, err
}

func TestWithAnUnknownCountQuietSessionsKeepTheirTime(t *testing.T) {
	r := newQuietFixture(t, "* OK\r\n", "imap")
	r.cfg.Drivers["mail"] = uncounted{fakeDaemon{r.driver, []string{"imap"}}}
	r.ask(7, "imap", draining)
	r.start()
	r.keepsSession("imap")
}

func TestQuietSessionsOnThePortOfAServiceThatStaysAreKept(t *testing.T) {
	r := newQuietFixture(t, "", "jmap", "webdav")
	services := r.cfg.Daemons[0].GetServices()
	services[1].Endpoints[0].Port, services[1].Endpoints[0].Path = services[0].GetEndpoints()[0].GetPort(), "/dav"
	r.ask(7, "jmap", draining, "webdav", serving)
	r.start()
	r.keepsSession("jmap")
	r.ask(8, "jmap", draining, "webdav", draining)
	r.until("it is drained", r.hasState("jmap", isDrained))
}

// likeStalwart is a driver whose daemon says goodbye only when it stops.
type likeStalwart struct{ fakeDaemon }

func (likeStalwart) Software() daemon.Software { return daemon.Software{GoodbyeAtStop: "imap"} }

func TestAStalwartThatStopsKeepsItsQuietSessionsForItsOwnGoodbye(t *testing.T) {
	r := newQuietFixture(t, "* OK\r\n", "imap")
	r.cfg.Drivers["mail"] = likeStalwart{r.cfg.Drivers["mail"].(fakeDaemon)}
	r.ask(7, "imap", draining)
	r.start()
	r.until("it is drained", r.hasState("imap", isDrained))
	// A command arrives just before the stop.
	if _, err := io.WriteString(r.client, "a SEARCH TEXT word\r\n"); err != nil {
		t.Fatal(err)
	}
	r.ask(8)
	r.keepsSession("imap")
	if _, err := io.WriteString(<-r.server, "a OK\r\n"); err != nil {
		t.Fatal(err)
	}
	r.until("it stops", r.hasState("imap", isStopped))
}

func TestAStalwartThatKeepsAServiceEndsItsQuietSessions(t *testing.T) {
	r := newQuietFixture(t, "* OK\r\n", "imap", "jmap")
	r.cfg.Drivers["mail"] = likeStalwart{r.cfg.Drivers["mail"].(fakeDaemon)}
	r.ask(7, "imap", draining, "jmap", serving)
	r.start()
	r.until("the session ends", func() bool { return r.driver.state("imap").sessions == 0 })
}
