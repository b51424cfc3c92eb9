package faults

import (
	"path/filepath"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
)

// An operator restores a snapshot on the host of one member while the two others work.
// These two must continue. Either the command or the new member must be refused.
func TestASnapshotIsRestoredBesideAMajority(t *testing.T) {
	runScenario(t, scenario{runs: 10, fault: func(s *testbed) {
		m := s.any()
		file := filepath.Join(loopback.Dir(s.t), "roster.snapshot")
		s.CLI("member", "snapshot", "save", file).OK(s.t)
		m.Stop()
		restored := s.NewMember(m.Name, m)
		result := cluster.Run(s.t, append([]string{"member", "restore", "--allow-revoked-users", "--from", file}, restored.Place()...)...)
		if result.Code == 0 {
			restored.Start()
			keepFault(10 * time.Second)
			s.load.Reaches(10)
			if restored.Running() {
				restored.Stop()
			}
		}
		m.Start()
	}})
}
