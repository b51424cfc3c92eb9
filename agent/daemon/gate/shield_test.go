package gate_test

import (
	"net"
	"testing"

	"roster/agent/daemon/gate"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestAShieldedPortIsForThisHostAlone(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	l, err := net.Listen("tcp", ":18080")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	other := network.Host()
	accepted := func(conn net.Conn, err error) bool { return err == nil && conn.Close() == nil }
	lift, err := gate.Shield(t.Context(), t.TempDir(), 18080)
	if err != nil || accepted(other.Dial(netns.Hub+":18080")) || !accepted(net.Dial("tcp", "127.0.0.1:18080")) {
		t.Fatalf("want connections from this host alone: %v", err)
	}
	lift()
	if !accepted(other.Dial(netns.Hub + ":18080")) {
		t.Fatal("the port stays closed")
	}
}
