package faults

import (
	"testing"
	"time"
)

func TestTheLeadersDiskHangs(t *testing.T) {
	runScenario(t, scenario{runs: 10, slice: 1, disk: freezable, fault: func(s *testbed) {
		leader := s.leader()
		command(s.t, "fsfreeze", "-f", diskOf(leader))
		keepFault(s.between(500*time.Millisecond, 30*time.Second))
		command(s.t, "fsfreeze", "-u", diskOf(leader))
	}})
}
