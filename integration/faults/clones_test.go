package faults

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A mail host is cloned together with its agent's folder, and both hosts run. The
// services of the original host continue, and status names both hosts.
func TestAMailHostIsCloned(t *testing.T) {
	runScenario(t, scenario{runs: 5, fault: func(s *testbed) {
		first := s.Agents["mail-1"]
		host := s.host("clone")
		node := first.Node
		node.Instance, node.Host, node.Within = "clone", host.Address, host.Argv
		clone := s.AddAgent(node)
		copyTo(s.t, first.Data, clone.Data)
		clone.Start()
		s.untilReason("TWO_AGENTS", "mail-1", s.hosts["mail-1"].Address, host.Address)
		keepFault(s.between(10*time.Second, 30*time.Second))
		s.load.Reaches(10)
		clone.Kill()
		s.UntilState("up", "mail-1")
	}})
}

// A member is cloned together with its folder, and both processes run. Status names
// both.
func TestAMemberIsCloned(t *testing.T) {
	runScenario(t, scenario{runs: 5, fault: func(s *testbed) {
		m, host, data := s.any(), s.host("clone"), filepath.Join(s.Dir, "clone")
		m.Stop()
		copyTo(s.t, m.Data, data)
		m.Start()
		clone := s.Moved(m, data, at(host))
		clone.Start()
		s.untilReason("MEMBER_TWICE", m.Name, m.RaftAddress, host.Address)
		keepFault(s.between(10*time.Second, 30*time.Second))
		s.load.Reaches(10)
		if clone.Running() {
			clone.Kill()
		}
	}})
}

// copyTo replaces a folder by a copy of another one.
func copyTo(t *testing.T, from, to string) {
	t.Helper()
	err := os.RemoveAll(to)
	if err == nil {
		err = os.CopyFS(to, os.DirFS(from))
	}
	if err != nil {
		t.Fatal(err)
	}
}
