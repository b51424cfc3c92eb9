package faults

import (
	"strconv"
	"testing"
)

// Hosts reboot, and their monotonic clocks start at a different value. Members and
// agents must not compare times from before and after the reboot.
func TestClocksBeginElsewhere(t *testing.T) {
	runScenario(t, scenario{runs: 10, slice: 1, fault: func(s *testbed) {
		jump := func(days int) []string {
			later := strconv.Itoa(days * 24 * 60 * 60)
			return []string{"unshare", "--time", "--monotonic", later, "--boottime", later}
		}
		m, agent := s.any(), s.Agents["mail-1"]
		m.Under(jump(1 + s.random.IntN(1000))...)
		m.Kill()
		m.Start()
		s.Watcher.Fault("its clock jumps", "mail-1")
		agent.Under(jump(1 + s.random.IntN(1000))...)
		agent.Kill()
		agent.Start()
		s.UntilState("up", "mail-1")
		s.Watcher.Healed("mail-1")
	}})
}
