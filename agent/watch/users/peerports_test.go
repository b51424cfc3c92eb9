package users

import (
	"net"
	"testing"

	"roster/agent/host/hosttool"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestOnlyPeersAndTheHostItselfAreAdmitted(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, port := range []string{"7429", "7430", "7435", "7436"} {
		listener, err := net.Listen("tcp", ":"+port)
		must(err)
		defer listener.Close()
	}
	peer, other := network.Host(), network.Host()
	self := func(address string) (net.Conn, error) { return net.Dial("tcp", address) }
	for _, own := range []string{netns.Hub, netns.HubIPv6} {
		table := OpenPeerPorts(t.TempDir())
		admit := func(hosts ...*netns.Host) {
			peers := []string{"a name:7430", "[fe80::1%no address]:7430"}
			for _, h := range hosts {
				peers = append(peers, h.Address+":7430", h.Address+":7440", "["+h.IPv6+"]:7430")
			}
			must(table.Admit(t.Context(), net.JoinHostPort(own, "7430"), 6, peers))
		}
		want := func(connects bool, dial func(string) (net.Conn, error), ports ...string) {
			t.Helper()
			for _, port := range ports {
				conn, err := dial(net.JoinHostPort(own, port))
				if err == nil {
					conn.Close()
				}
				if connects != (err == nil) {
					t.Errorf("port %s at %s: error %v, want a connection: %v", port, own, err, connects)
				}
			}
		}
		admit()
		want(false, peer.Dial, "7430")
		want(true, self, "7430")
		admit(peer, other)
		want(true, other.Dial, "7430")
		must(table.Admit(t.Context(), net.JoinHostPort(own, "7430"), 6, []string{"192.0.2.1:7430", other.Address, other.IPv6}))
		want(true, other.Dial, "7430") // its peer address is not the one from which it connects
		admit(peer)
		admit(peer)
		want(true, peer.Dial, "7430", "7435")
		want(false, other.Dial, "7430", "7435")
		want(true, other.Dial, "7429", "7436")

		must(hosttool.DeleteNftTable(t.Context(), table.name))
		if table.InForce(t.Context()) {
			t.Error("a deleted table is in force")
		}
		admit(peer)
		want(false, other.Dial, "7430")
		must(table.Remove(t.Context()))
		want(true, other.Dial, "7430")
	}
}
