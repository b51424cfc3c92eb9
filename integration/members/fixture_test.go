package members

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/site"
)

const (
	// bound is the longest time to wait for anything, even on a busy machine.
	bound     = 3 * time.Minute
	heartbeat = 500 * time.Millisecond
)

var services = []string{"imap", "jmap", "smtp-inbound", "webdav"}

// fixture is a cluster with four mail hosts.
type fixture struct {
	*site.Site
	t    *testing.T
	pids map[string]int
	// first are the members at the start of the cluster.
	first []*cluster.Member
}

func newFixture(t *testing.T, members int) *fixture {
	t.Helper()
	var nodes []cluster.Node
	for i := range 4 {
		nodes = append(nodes, cluster.Builtin(t, fmt.Sprintf("node-%d", i+1), "a", fmt.Sprintf("a%d", i%2+1), services...))
	}
	s := &fixture{Site: site.New(t, cluster.Options{Members: members, Heartbeat: heartbeat}, nodes...), t: t, pids: map[string]int{}}
	s.first = slices.Clone(s.Members)
	for _, a := range s.Agents {
		s.pids[a.Name] = a.PID()
	}
	return s
}

// topologyOf places imap on some nodes and the other services on others. A drain waits
// up to a minute for open sessions.
func topologyOf(name, imap, rest string) string {
	return fmt.Sprintf(`cluster: example-mail
name: %s
pools:
  - {name: imap, services: [imap], count: 2, nodes: ["%s"]}
  - {name: rest, services: [jmap, webdav, smtp-inbound], count: 2, nodes: ["%s"]}
services:
  - {name: imap, floor: 2, drain_timeout: 1m}
  - {name: jmap, floor: 2, drain_timeout: 1s}
  - {name: webdav, floor: 2, drain_timeout: 1s}
  - {name: smtp-inbound, floor: 2, drain_timeout: 1s}
policy: {drain_delay: 0s, down_after: 10s, max_moving: 100%%}
`, name, imap, rest)
}

// floors are the floors of these topologies. Each is also the number of nodes that
// serve.
var floors = map[string]int{"imap": 2, "jmap": 2, "webdav": 2, "smtp-inbound": 2}

// apply applies a topology and waits until it is in force and settled.
func (s *fixture) apply(name, imap, rest string) *cluster.Status {
	s.t.Helper()
	return s.applyText(name, topologyOf(name, imap, rest))
}

func (s *fixture) applyText(name, text string) *cluster.Status {
	s.t.Helper()
	s.Order(bound, "topology", "apply", "-f", s.File(name+".yaml", text), "--yes", "--allow-stop")
	return s.Settled(bound, name)
}

// sets returns the services of each node.
func sets(status *cluster.Status) map[string][]string {
	out := map[string][]string{}
	for _, n := range status.Nodes {
		out[n.ID] = n.Services
	}
	return out
}

// untilHealthy waits until the cluster is healthy under a topology and has this many voters.
func (s *fixture) untilHealthy(what, topology string, votes int) *cluster.Status {
	s.t.Helper()
	return s.Until(bound, what, func(status *cluster.Status) error {
		voting := 0
		for _, m := range status.Members {
			if m.Voter {
				voting++
			}
		}
		switch {
		case status.State != "ok" || !status.Settled:
			return fmt.Errorf("state %s, settled %v: %v", status.State, status.Settled, status.Sentences)
		case status.Topology == nil || status.Topology.Name != topology:
			return fmt.Errorf("topology %+v", status.Topology)
		case voting != votes || len(status.Members) != votes:
			return fmt.Errorf("%d of %d members vote", voting, len(status.Members))
		case !maps.Equal(status.Ready(), floors):
			return fmt.Errorf("ready %v", status.Ready())
		}
		return nil
	})
}

// leads waits until status shows a leader.
func (s *fixture) leads(what string) *cluster.Status {
	s.t.Helper()
	return s.Until(bound, what, func(status *cluster.Status) error {
		if !slices.ContainsFunc(status.Members, func(m cluster.StatusMember) bool { return m.Leader }) {
			return fmt.Errorf("no leader: %s, %v", status.State, status.Sentences)
		}
		return nil
	})
}

// sameAgents fails the test if an agent was restarted, which would also restart its
// services.
func (s *fixture) sameAgents() {
	s.t.Helper()
	for _, a := range s.Agents {
		if !a.Running() || a.PID() != s.pids[a.Name] {
			s.t.Errorf("%s runs: %v, process %d, was %d", a.Name, a.Running(), a.PID(), s.pids[a.Name])
		}
	}
}

// epoch returns the epoch of the cluster.
func (s *fixture) epoch() uint64 {
	s.t.Helper()
	var status struct {
		Epoch uint64 `json:"epoch"`
	}
	cluster.Until(s.t, bound, "read the epoch", func() error { return s.JSON(&status, "status") })
	return status.Epoch
}

// loseForGood kills members and deletes their data folders.
func (s *fixture) loseForGood(members ...*cluster.Member) {
	s.t.Helper()
	for _, m := range members {
		m.Kill()
	}
	for _, m := range members {
		if err := os.RemoveAll(m.Data); err != nil {
			s.t.Fatal(err)
		}
	}
}

// others returns all members except one.
func (s *fixture) others(one *cluster.Member) []*cluster.Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m *cluster.Member) bool { return m == one })
}

// copyOf copies a member's data folder. The copy represents a host that comes back with
// old data.
func (s *fixture) copyOf(m *cluster.Member) string {
	s.t.Helper()
	to := filepath.Join(loopback.Dir(s.t), "copy")
	if err := os.CopyFS(to, os.DirFS(m.Data)); err != nil {
		s.t.Fatal(err)
	}
	return to
}

// grow joins and starts members, one after the other.
func (s *fixture) grow(topology string, members ...*cluster.Member) {
	s.t.Helper()
	for _, m := range members {
		s.Join(m).OK(s.t)
		m.Start()
		s.Members = append(s.Members, m)
		s.untilHealthy(m.Name+" has a vote", topology, len(s.Members))
	}
}

// saved returns the output of `member snapshot inspect`, which fails if the file is
// damaged.
func saved(t *testing.T, file string) map[string]any {
	t.Helper()
	result := cluster.Run(t, "member", "snapshot", "inspect", file, "-o", "json").OK(t)
	var summary map[string]any
	if err := json.Unmarshal([]byte(result.Stdout), &summary); err != nil {
		t.Fatalf("%s: %v", result, err)
	}
	return summary
}

// wantWords fails the test unless a text has all these words.
func wantWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("%q is not said in:\n%s", word, text)
		}
	}
}
