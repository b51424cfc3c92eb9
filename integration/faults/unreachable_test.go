package faults

import (
	"testing"
	"time"
)

// A member can reach the others, but they cannot reach it: its firewall blocks only
// incoming connections. In half of the runs it is the leader.
func TestAMemberCanSendAndIsNotReachable(t *testing.T) {
	runScenario(t, scenario{runs: 20, slice: 1, fault: func(s *testbed) {
		m := s.any()
		fix := s.hosts[m.Name].Refuse(memberPorts, s.hostsOf(s.others(m)...)...)
		keepFault(s.between(5*time.Second, 30*time.Second))
		s.load.Reaches(10)
		fix()
	}})
}

// All packets to a member are lost, so it gets no answers either.
func TestNothingReachesAMember(t *testing.T) {
	runScenario(t, scenario{runs: 20, fault: func(s *testbed) {
		m := s.any()
		fix := s.hosts[m.Name].Refuse("", s.hostsOf(s.others(m)...)...)
		keepFault(s.between(time.Second, 30*time.Second))
		s.load.Reaches(10)
		fix()
	}})
}
