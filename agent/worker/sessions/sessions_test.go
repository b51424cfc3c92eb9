package sessions

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver/dovecot"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

const bound = time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func unsupported(int) error { return errors.ErrUnsupported }

func endpointsAt(ports ...int) (all []*v1.Endpoint) {
	for _, port := range ports {
		all = append(all, &v1.Endpoint{Host: "127.0.0.1", Port: uint32(port)})
	}
	return all
}

// pass sends one byte from one end of a connection to the other.
func pass(t *testing.T, from, to net.Conn) {
	t.Helper()
	_, err := from.Write([]byte{'x'})
	must(t, err)
	_, err = io.ReadFull(to, make([]byte, 1))
	must(t, err)
}

// On loopback, both sides nearly always send within one tick of the kernel's clock.
func TestOnlySessionsThatWaitForNothingAreEnded(t *testing.T) {
	require.Real(t)
	require.Root(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	type pair struct{ client, server *net.TCPConn }
	var ends, stays []pair
	for _, c := range []struct {
		ends bool
		talk func(client, server *net.TCPConn)
	}{
		{true, func(_, _ *net.TCPConn) {}},
		{true, func(c, s *net.TCPConn) { pass(t, s, c); pass(t, c, s); pass(t, s, c) }},
		{true, func(c, s *net.TCPConn) { // keepalives are not data
			pass(t, c, s)
			pass(t, s, c)
			for _, end := range []*net.TCPConn{c, s} {
				must(t, end.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second}))
			}
		}},
		{false, func(c, s *net.TCPConn) { pass(t, s, c); pass(t, c, s) }},
		{false, func(c, s *net.TCPConn) { pass(t, c, s); pass(t, s, c); pass(t, c, s) }},
		{false, func(c, s *net.TCPConn) { // the server has not read a command
			_, _ = c.Write([]byte("command"))
			pass(t, s, c)
		}},
		{false, func(c, s *net.TCPConn) { // a download stands still
			pass(t, c, s)
			must(t, errors.Join(c.SetReadBuffer(4096), s.SetWriteDeadline(time.Now().Add(50*time.Millisecond))))
			_, _ = s.Write(make([]byte, 1<<20))
		}},
	} {
		for range 5 {
			client, err := net.Dial("tcp", l.Addr().String())
			must(t, err)
			server, err := l.Accept()
			must(t, err)
			t.Cleanup(func() { client.Close(); server.Close() })
			p := pair{client.(*net.TCPConn), server.(*net.TCPConn)}
			if c.talk(p.client, p.server); c.ends {
				ends = append(ends, p)
			} else {
				stays = append(stays, p)
			}
		}
	}
	isOpen := func(p pair) bool { // a reset socket has no peer
		all, err := sockets.At(sockets.Established, endpointsAt(p.client.LocalAddr().(*net.TCPAddr).Port))
		must(t, err)
		return len(all) > 0
	}
	d, at := &Ender{Server: dovecot.Sessions, Idle: 1500 * time.Millisecond}, endpointsAt(l.Addr().(*net.TCPAddr).Port)
	round := func() {
		must(t, d.Look(t.Context(), at))
		must(t, d.EndQuiet(len(d.sessions), func(int) error { return errors.New("the daemon may choose a busy session") }))
	}
	await.Within(t, bound, 100*time.Millisecond, "the quiet sessions end", func() error {
		if round(); slices.ContainsFunc(ends, isOpen) {
			return errors.New("some are open")
		}
		return nil
	})
	d.Idle = time.Millisecond // so that the pace allows all
	for range 3 {
		round()
	}
	for i, p := range stays {
		if !isOpen(p) {
			t.Errorf("session %d of those that wait was ended", i)
		}
	}
}

func connection(inode string, received, sent uint64, silent time.Duration, answered bool) []sockets.Connection {
	return []sockets.Connection{{IP: netip.IPv6Loopback(), Inode: inode, Received: received, Sent: sent, Silent: silent, Answered: answered}}
}

func TestOnlyDovecotsKeepaliveDoesNotCountAsData(t *testing.T) {
	const stillHere, progress, tls13 = len("* OK Still here\r\n"), len("* OK Hang in there..\r\n"), 22
	for name, c := range map[string]struct {
		answeredBefore bool
		received, sent int
		quiet          bool
	}{
		"keepalive":                      {true, 0, stillHere, true},
		"keepalive with TLS":             {true, 0, stillHere + tls13, true},
		"progress of a command":          {true, 0, progress, false},
		"progress with TLS":              {true, 0, progress + tls13, false},
		"a command with a short answer":  {true, 8, stillHere, false},
		"a late answer of the same size": {false, 0, stillHere, false},
	} {
		d, now := &Ender{Server: dovecot.Sessions, Idle: 30 * time.Second}, time.Now()
		d.update(connection("1", 100, 100, 20*time.Second, c.answeredBefore), now)
		d.update(connection("1", uint64(100+c.received), uint64(100+c.sent), 0, true), now.Add(10*time.Second))
		if d.AllQuiet(1) != c.quiet {
			t.Errorf("%s: quiet is %v", name, !c.quiet)
		}
		if d.AllQuiet(2) {
			t.Errorf("%s: a session that this host cannot see counts as quiet", name)
		}
	}
}

func TestSessionsEndAtAnEvenPace(t *testing.T) {
	for _, step := range []time.Duration{100 * time.Millisecond, time.Second, 1300 * time.Millisecond} {
		var p pace
		began, open := time.Now(), 3000
		now := began
		for range 100 { // time without quiet sessions saves nothing up
			p.allows(now, open, 30*time.Second)
			now = now.Add(step)
		}
		for began = now; open > 0; now = now.Add(step) {
			n := min(open, p.allows(now, open, 30*time.Second))
			if float64(n) > 100*step.Seconds()+1 {
				t.Fatalf("%d sessions ended in %v", n, step)
			}
			p.spend(n)
			open -= n
		}
		if took := now.Sub(began); took < 29*time.Second || took > 32*time.Second {
			t.Errorf("with steps of %v, it took %v", step, took)
		}
	}
}

func TestASessionIsQuietOnlyAfterItsIdleTime(t *testing.T) {
	const idle = 30 * time.Second
	for silent, want := range map[time.Duration]bool{0: false, idle - time.Millisecond: false, idle: true} {
		d := &Ender{Server: dovecot.Sessions, Idle: idle}
		d.update(connection("1", 100, 100, silent, true), time.Now())
		if d.AllQuiet(1) != want {
			t.Errorf("after %s without data, quiet is not %v", silent, want)
		}
	}
}

// Unlike the test with real sockets, this one needs no root.
func TestASessionThatWaitsForTheServerIsNeverQuiet(t *testing.T) {
	for _, c := range []struct{ answered, pending, quiet bool }{{true, false, true}, {false, false, false}, {true, true, false}} {
		d, all := &Ender{Server: dovecot.Sessions, Idle: time.Second}, connection("1", 100, 100, time.Hour, c.answered)
		all[0].Pending = c.pending
		d.update(all, time.Now())
		if d.AllQuiet(1) != c.quiet {
			t.Errorf("not %+v", c)
		}
	}
}
