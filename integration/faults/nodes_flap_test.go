package faults

import (
	"testing"
	"time"
)

// A node fails and comes back, again and again.
func TestANodeFlaps(t *testing.T) {
	runScenario(t, scenario{runs: 5, fault: func(s *testbed) {
		for range 3 {
			s.KillAgents("it flaps", "mail-1")
			keepFault(s.between(time.Second, 15*time.Second))
			s.Revive("mail-1")
			s.Watcher.Healed("mail-1")
		}
	}})
}
