package faults

import (
	"fmt"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
)

// All members are restarted one after the other, as in an upgrade.
func TestMembersAreRestartedOneByOne(t *testing.T) {
	runScenario(t, scenario{runs: 10, slice: 1, fault: func(s *testbed) {
		for _, m := range s.Members {
			cluster.Until(s.t, site.Bound, m.Name+" may be stopped", func() error {
				if result := s.CLI("node", "ok-to-stop", "--with-member", m.Name); result.Code != 0 {
					return fmt.Errorf("%s", result)
				}
				return nil
			})
			m.Stop()
			m.Start()
		}
	}})
}
