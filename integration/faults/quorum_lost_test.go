package faults

import (
	"os"
	"testing"

	"roster/integration/rig/cluster"
)

// Two of three members are lost for good. The last one, which was the leader, is
// recovered, and two new members join.
func TestTheQuorumIsLostForGood(t *testing.T) {
	runScenario(t, scenario{runs: 10, fault: func(s *testbed) {
		survivor := s.leader()
		lost := s.others(survivor)
		for _, m := range lost {
			m.Kill()
		}
		survivor.Stop()
		for _, m := range lost {
			if err := os.RemoveAll(m.Data); err != nil {
				s.t.Fatal(err)
			}
		}
		cluster.Run(s.t, "member", "recover", "--allow-revoked-users", "--data", survivor.Data, "--yes").OK(s.t)
		survivor.Start()
		s.Members = []*cluster.Member{survivor}
		s.leader()
		for _, old := range lost {
			m := s.NewMember(old.Name, old)
			s.Join(m).OK(s.t)
			m.Start()
			s.Members = append(s.Members, m)
		}
	}})
}
