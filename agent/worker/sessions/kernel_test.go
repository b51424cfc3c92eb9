package sessions

import (
	"net"
	"testing"
	"time"

	"roster/agent/daemon/sockets"
	"roster/integration/rig/require"
)

func TestOnlyDataOfTheServerShowsThatItServes(t *testing.T) {
	require.Real(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	dial := func() net.Conn {
		client, err := net.Dial("tcp", l.Addr().String())
		must(t, err)
		t.Cleanup(func() { _ = client.Close() })
		return client
	}
	serves := func(within time.Duration) bool {
		open, err := sockets.Connections(endpointsAt(l.Addr().(*net.TCPAddr).Port))
		must(t, err)
		return anyServed(open, within)
	}
	client := dial()
	server, err := l.Accept()
	must(t, err)
	defer server.Close()
	if pass(t, client, server); serves(bound) {
		t.Error("it serves before its first answer")
	}
	if pass(t, server, client); !serves(bound) {
		t.Error("its answer does not count")
	}
	time.Sleep(time.Second) // the length of the hang
	dial()
	if pass(t, client, server); serves(time.Second / 2) {
		t.Error("a command or a new client counts")
	}
}
