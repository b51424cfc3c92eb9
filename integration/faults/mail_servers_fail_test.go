package faults

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
)

// A mail server crashes. Its agent starts it again. No other mail server changes.
func TestAMailServerIsKilled(t *testing.T) {
	runScenario(t, scenario{runs: 5, mode: gate, fault: func(s *testbed) {
		before, duties := s.servers(), s.MustAssignments()
		node := s.serving()[0]
		s.Watcher.Fault("its mail server is killed", node)
		s.signal(before[node], syscall.SIGKILL)
		cluster.Until(s.t, site.Bound, "the mail server of "+node+" is started again", func() error {
			if now := s.servers()[node]; len(now) != 1 || slices.Equal(now, before[node]) {
				return fmt.Errorf("processes %v", now)
			}
			return nil
		})
		s.settled("after the kill")
		s.Watcher.Healed(node)
		s.onlyChanged(before, "after the kill", node, s.free()) // a free node may have helped
		if err := s.Same(duties, nil); err != nil {
			s.t.Error(err)
		}
	}})
}

// A mail server hangs and ignores the signal to stop. Another node serves in its place.
// When the node is drained, the agent kills the process.
func TestAMailServerHangs(t *testing.T) {
	runScenario(t, scenario{runs: 5, mode: gate, fault: func(s *testbed) {
		before := s.servers()
		node, spare := s.serving()[0], s.free()
		s.Watcher.Fault("its mail server hangs", node)
		s.signal(before[node], syscall.SIGSTOP)
		s.Until(site.Bound, spare+" serves for "+node, func(status *cluster.Status) error {
			if now := status.Services["imap"].Nodes; !slices.Contains(now, spare) || slices.Contains(now, node) {
				return fmt.Errorf("%q serve", now)
			}
			return nil
		})
		s.onlyChanged(before, "while one hangs", node, spare)
		s.CLI("node", "drain", node).OK(s.t)
		cluster.Until(s.t, site.Bound, "the mail server of "+node+" is ended", func() error {
			if now := s.servers()[node]; slices.Equal(now, before[node]) {
				return fmt.Errorf("processes %v", now)
			}
			return nil
		})
		s.CLI("node", "undrain", node).OK(s.t)
		s.settled("after the hang")
		s.Watcher.Healed(node)
	}})
}

// An agent is killed. Its mail server continues, and the next agent takes it over.
func TestAnAgentIsKilled(t *testing.T) {
	runScenario(t, scenario{runs: 5, mode: gate, fault: func(s *testbed) {
		before, node := s.servers(), s.serving()[0]
		s.Agents[node].Kill()
		s.UntilState("suspect", node)
		s.onlyChanged(before, "without an agent")
		s.Agents[node].Start()
		s.UntilState("up", node)
		s.settled("with a new agent")
		s.onlyChanged(before, "with a new agent", s.free())
	}})
}

// A whole mail host fails and comes back.
func TestAMailHostDies(t *testing.T) {
	runScenario(t, scenario{runs: 5, mode: gate, fault: func(s *testbed) {
		before, spare := s.servers(), s.free()
		dead := s.serving()[0]
		s.Watcher.Fault("it dies", dead)
		s.hosts[dead].Crash()
		s.UntilState("down", dead)
		s.Until(site.Bound, spare+" serves for "+dead, func(status *cluster.Status) error {
			if now := status.Services["imap"].Nodes; !slices.Contains(now, spare) {
				return fmt.Errorf("%q serve", now)
			}
			return nil
		})
		s.onlyChanged(before, "after the death of a node", dead, spare)
		s.Agents[dead].Start()
		s.UntilState("up", dead)
		s.settled("with the node back")
		s.Watcher.Healed(dead)
	}})
}

func (s *testbed) signal(processes []int, signal syscall.Signal) {
	s.t.Helper()
	for _, id := range processes {
		if err := syscall.Kill(id, signal); err != nil && !errors.Is(err, syscall.ESRCH) { // it may just have ended
			s.t.Fatal(err)
		}
	}
}
