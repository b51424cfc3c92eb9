package sessions

import (
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/sockets"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
)

func TestOnlyALostClientNoLongerAwaitsAnAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		unheard    time.Duration
		unanswered int
		quiet      bool
	}{
		"it acknowledges keepalives": {time.Second, 0, false},
		"nobody has asked it":        {time.Hour, 0, false},
		"a keepalive is on its way":  {time.Hour, 1, false},
		"a short loss of packets":    {2 * time.Second, 4, false},
		"it is lost":                 {time.Minute, 3, true},
	} {
		all, e := connection("1", 10, 10, time.Hour, false), &Ender{Idle: time.Second}
		all[0].Unheard, all[0].Unanswered = c.unheard, c.unanswered
		if e.update(all, time.Now()); e.AllQuiet(1) != c.quiet {
			t.Errorf("%s: it is quiet: %t", name, !c.quiet)
		}
	}
}

func keepaliveOptions(t *testing.T, conn net.Conn) (all []int) {
	raw, err := conn.(*net.TCPConn).SyscallConn()
	must(t, err)
	must(t, raw.Control(func(fd uintptr) {
		for _, o := range keepaliveNow {
			value, err := unix.GetsockoptInt(int(fd), o.level, o.name)
			must(t, err)
			all = append(all, value)
		}
	}))
	return all
}

func TestAKeepaliveReachesTheClientAndLeavesTheSocketAsItWas(t *testing.T) {
	require.Real(t)
	require.Root(t)
	t.Parallel()
	l, err := (&net.ListenConfig{KeepAlive: -1}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	client, err := (&net.Dialer{KeepAlive: -1}).Dial("tcp", l.Addr().String())
	must(t, err)
	defer client.Close()
	server, err := l.Accept()
	must(t, err)
	defer server.Close()
	pass(t, client, server)

	before, at := keepaliveOptions(t, server), endpointsAt(l.Addr().(*net.TCPAddr).Port)
	await.Within(t, bound, 100*time.Millisecond, "the client is heard without data", func() error {
		all, err := sockets.Connections(at)
		must(t, err)
		if all[0].Silent-all[0].Unheard > time.Second/2 {
			return nil
		}
		must(t, sendKeepalives(all))
		return errors.New("it is not")
	})
	if after := keepaliveOptions(t, server); !slices.Equal(before, after) {
		t.Errorf("the options were %v, and are %v", before, after)
	}
	pass(t, server, client)
}
