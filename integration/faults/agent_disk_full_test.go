package faults

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
)

// An agent's disk is full while the set of its node changes. The agent stores the new set
// as soon as there is room. So the node serves the new set after a reboot without members.
func TestAnAgentsDiskIsFull(t *testing.T) {
	runScenario(t, scenario{runs: 5, agentDisk: small, fault: func(s *testbed) {
		id := s.serving()[0]
		agent, host := s.Agents[id], s.hosts[id]
		set := filepath.Join(agent.Data, "set")
		before, err := os.ReadFile(set)
		if err != nil {
			s.t.Fatal(err)
		}
		free := fill(s.t, filepath.Dir(agent.Data))
		s.Watcher.Floors(map[string]int{"imap": 2})
		s.Apply("faults", s.topology("changed", "imap"))
		cluster.Until(s.t, site.Bound, "it serves the new set", func() error {
			if answers(host.Address, "25") == nil {
				return errors.New("smtp-inbound still answers")
			}
			return nil
		})
		free()
		cluster.Until(s.t, site.Bound, "the new set is stored", func() error {
			if now, err := os.ReadFile(set); err != nil || bytes.Equal(now, before) {
				return errors.Join(errors.New("it is not"), err)
			}
			return nil
		})

		fix := host.Refuse("", s.hostsOf(s.Members...)...)
		s.Watcher.Fault("its host reboots", id)
		agent.Kill()
		agent.Start()
		cluster.Until(s.t, site.Bound, "it serves imap again", func() error { return answers(host.Address, "143") })
		if answers(host.Address, "25") == nil {
			s.t.Errorf("without members, %s serves its old set", id)
		}
		fix()
		s.UntilState("up", id)
		s.Watcher.Healed(id)
		s.Apply("faults", s.topology("faults", "imap", "smtp-inbound"))
	}})
}

func answers(host, port string) error {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(host, port), site.Heartbeat)
	if err != nil {
		return fmt.Errorf("dial: %w", err)
	}
	return conn.Close()
}
