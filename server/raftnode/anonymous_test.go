package raftnode

import (
	"net"
	"testing"
)

// Each connection starts a handshake and then sends nothing more, so it lasts as long
// as an unknown client can make it.
func TestAnonymousConnectionsDoNotPreventAnElection(t *testing.T) {
	ca := newAuthority(t)
	c := newClusterOf(t, 3, ca.secureMember)
	leader := c.leader()
	for _, m := range c.members {
		for range 400 {
			conn, err := net.Dial("tcp", m.identity.RaftAddress)
			must(t, err)
			defer func() { _ = conn.Close() }()
			_, err = conn.Write([]byte{0x16})
			must(t, err)
		}
	}
	leader.kill()
	c.write("k", "1")
}
