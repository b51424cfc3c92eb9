package faults

import "testing"

func TestLeaderIsKilled(t *testing.T) {
	runScenario(t, scenario{runs: 100, slice: 5, fault: func(s *testbed) {
		leader := s.leader()
		leader.Kill()
		s.load.Reaches(10)
		leader.Start()
	}})
}
