package faults

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

// The leader is killed while a third of 2,000 agents are connected to it.
func TestTwoThousandAgentsReconnect(t *testing.T) {
	runScenario(t, scenario{runs: 5, agents: 2000, fault: func(s *testbed) {
		leader := s.leader()
		leader.Kill()
		s.load.Reaches(10)
		leader.Start()
		began := time.Now()
		s.note("all agents were back after", s.allUp().Sub(began))
	}})
}

// noticed is longer than a silent agent's node is still called up.
const noticed = 6 * time.Second

// allUp waits until every node is up, and stays so. It returns since when.
func (s *testbed) allUp() (since time.Time) {
	s.t.Helper()
	// Often, these large answers would keep the members busy.
	await.Within(s.t, site.Bound, 500*time.Millisecond, "all nodes are up", func() error {
		status, err := s.readStatus(false, s.Members...)
		if err != nil {
			return err
		}
		up := 0
		for _, node := range status.GetNodes() {
			if node.GetState() == v1.NodeState_NODE_STATE_UP {
				up++
			}
		}
		if all := len(s.Agents) + s.fleet; up != all {
			since = time.Time{}
			return fmt.Errorf("%d of %d", up, all)
		}
		if since.IsZero() {
			since = time.Now()
		}
		if time.Since(since) < noticed {
			return errors.New("all are, but some may have fallen silent just now")
		}
		return nil
	})
	return since
}
