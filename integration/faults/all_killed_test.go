package faults

import "testing"

func TestAllMembersAreKilledAtOnce(t *testing.T) {
	runScenario(t, scenario{runs: 20, slice: 1, fault: func(s *testbed) {
		for _, m := range s.Members {
			m.Kill()
		}
		for _, m := range s.Members {
			m.Start()
		}
	}})
}
