package faults

import (
	"maps"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/site"
)

// memberPorts are the ports on which members listen. loopback.Ports chooses from them.
const memberPorts = "12000:19999"

// No member hears any agent for longer than down_after. All nodes continue to serve. No
// service moves, neither during the fault nor after it.
func TestAllAgentsAreCutOff(t *testing.T) {
	runScenario(t, scenario{runs: 5, fault: func(s *testbed) {
		before := s.MustAssignments()
		nodes := slices.Collect(maps.Keys(s.Agents))
		var hosts []*netns.Host
		for _, id := range nodes {
			hosts = append(hosts, s.hosts[id])
		}
		// All nodes are cut off at the same moment, as in a real network fault. If they were
		// lost one after the other, the first ones would be replaced.
		fix := s.network.Part(hosts, s.hostsOf(s.Members...))
		s.UntilState("down", nodes...)
		cluster.HoldsFor(s.t, s.between(5*time.Second, time.Minute), "all agents are cut off", func() error { return s.Same(before, nil) })
		fix()
		s.UntilState("up", nodes...)
		s.Until(site.Bound, "as before", site.ReadyAgain(map[string]int{"imap": len(nodes) - 1, "smtp-inbound": len(nodes) - 1}))
		if err := s.Same(before, nil); err != nil {
			s.t.Error(err)
		}
	}})
}
