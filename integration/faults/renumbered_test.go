package faults

import (
	"slices"
	"testing"
)

// A member's host restarts with a new IP address.
func TestAMemberIsRenumbered(t *testing.T) {
	runScenario(t, scenario{runs: 10, fault: func(s *testbed) {
		m := s.any()
		m.Stop()
		host := s.hosts[m.Name]
		host.Renumber()
		moved := s.Moved(m, m.Data, at(host))
		moved.Start()
		s.Members[slices.Index(s.Members, m)] = moved
	}})
}
