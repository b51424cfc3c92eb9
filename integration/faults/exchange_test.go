package faults

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

// A change starts a second mail server on each node, which replaces the first. An agent
// is killed during that. At the end, each node has one mail server.
func TestAnAgentIsKilledWhileItExchangesProcesses(t *testing.T) {
	runScenario(t, scenario{runs: 3, mode: v1.ChangeMode_CHANGE_MODE_OVERLAP, fault: func(s *testbed) {
		for _, services := range [][]string{{"imap"}, {"imap", "smtp-inbound"}} {
			before := s.servers()
			s.Watcher.Floors(map[string]int{"imap": 2})
			s.ApplyAccepting(s.topology("changed", services...)).OK(s.t)
			var node string
			cluster.Until(s.t, site.Bound, "a second process begins", func() error {
				for id, now := range s.servers() {
					if len(before[id]) > 0 && len(now) > len(before[id]) {
						node = id
						return nil
					}
				}
				return fmt.Errorf("processes %v", s.servers())
			})
			s.Agents[node].Kill()
			s.t.Logf("%s: killed with processes %v, before %v", node, s.servers()[node], before[node])
			s.Agents[node].Start()
			s.Until(site.Bound, "the change is done", func(status *cluster.Status) error {
				now := s.servers()
				if !status.Settled || slices.ContainsFunc(slices.Collect(maps.Values(now)), func(ids []int) bool { return len(ids) > 1 }) {
					return fmt.Errorf("processes %v, %s: %v", now, status.State, status.Sentences)
				}
				return nil
			})
		}
		s.settled("after both changes")
	}})
}
