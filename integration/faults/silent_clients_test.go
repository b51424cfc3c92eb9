package faults

import (
	"net"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

// A client without a certificate opens 400 connections to each port of each member. It
// sends nothing, or one byte a second. Then the leader is killed, and another one must
// be elected.
func TestSilentClientsConnectToEveryPort(t *testing.T) {
	runScenario(t, scenario{runs: 5, fault: func(s *testbed) {
		conns := s.silent(400, s.Members...)
		s.t.Logf("%d silent connections", len(conns))
		leader := s.leader()
		leader.Kill()
		for range 10 {
			for i := 0; i < len(conns); i += 2 {
				_, _ = conns[i].Write([]byte{22}) // the member may have closed it, which is right
			}
			time.Sleep(time.Second) // the pace of the clients
		}
		s.load.Reaches(10)
		closeAll(conns)
		leader.Start()
	}})
}

// silent opens this many connections to each port of these members.
func (s *testbed) silent(number int, members ...*cluster.Member) []net.Conn {
	s.t.Helper()
	var conns []net.Conn
	_ = s.host("outsider").Do(func() error { // a member may refuse connections, which is right
		for _, m := range members {
			for _, address := range []string{m.Address, m.RaftAddress, m.HTTPAddress} {
				for range number {
					conn, err := net.DialTimeout("tcp", address, 2*time.Second)
					if err != nil {
						break
					}
					conns = append(conns, conn)
				}
			}
		}
		return nil
	})
	return conns
}

func closeAll(conns []net.Conn) {
	for _, conn := range conns {
		_ = conn.Close() // the fault is over
	}
}
