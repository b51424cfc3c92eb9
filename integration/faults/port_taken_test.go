package faults

import (
	"net"
	"slices"
	"testing"
)

// Another program uses the port on the node that should take over. Status reports it,
// and the drained node serves until the port is free.
func TestAPortIsTaken(t *testing.T) {
	runScenario(t, scenario{runs: 5, mode: gate, fault: func(s *testbed) {
		before := s.servers()
		drained, spare := s.serving()[0], s.free()
		s.signal(before[spare], 9)
		var listener net.Listener
		if err := s.hosts[spare].Do(func() (err error) {
			listener, err = net.Listen("tcp", net.JoinHostPort(s.hosts[spare].Address, "143"))
			return err
		}); err != nil {
			s.t.Fatal(err)
		}
		s.CLI("node", "drain", drained).OK(s.t)
		s.untilReason("SERVICE_NOT_READY", "imap", spare)
		if status, err := s.Status(); err != nil || !slices.Contains(status.Services["imap"].Nodes, drained) {
			s.t.Errorf("%s was drained before another node served: %+v, %v", drained, status, err)
		}
		s.onlyChanged(before, "with a port that is taken", spare)
		_ = listener.Close() // the fault is over
		// The retry is refused if the agent's own attempt has worked first.
		if retry := s.CLI("node", "retry", spare); retry.Code != 0 {
			if status, err := s.Status(); err != nil || !slices.Contains(status.Services["imap"].Nodes, spare) {
				s.t.Fatal(retry, status, err)
			}
		}
		s.settled("with the port free")
		s.CLI("node", "undrain", drained).OK(s.t)
	}})
}
