// Package site is the way to make a cluster with mail hosts for a test. It also has a checker that
// watches them, timings that a test can wait for, and functions that read the assignments. It uses
// only the binary and its commands, and must not know what a test checks.
//
// New makes a site on loopback. Enter makes one in its own network, where AddHost gives each node
// a host. Populate starts the agents. A suite embeds a Site, and adds only its own daemons.
//
// A Site belongs to one test. Only the test's own goroutine may add hosts and nodes.
package site

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
)

// These timings are as short as a topology allows, so that a test can wait for each of
// them.
const (
	Heartbeat    = 2 * time.Second // the default
	DownAfter    = 6 * time.Second
	ReturnAfter  = 5 * time.Second
	ReplaceAfter = 14 * time.Second
	// Bound is the longest time to wait for anything, even on a busy machine.
	Bound = 2 * time.Minute
	// FixWithin is how long a service may be below its floor before the checker reports
	// a late start. The goal is down_after plus two seconds, and the checker prints the
	// real time. Thirty processes on two processors need more.
	FixWithin = DownAfter + 30*time.Second
	// DialEvery is how often the checker dials each endpoint.
	DialEvery = 100 * time.Millisecond
)

// Site is a cluster with mail hosts. After Watch, it also has a checker.
type Site struct {
	*cluster.Cluster
	t    *testing.T
	beat time.Duration

	// Network is nil on loopback. Hosts has those of AddHost, by node.
	Network *netns.Network
	Hosts   map[string]*netns.Host
	// Nodes are those of Populate, in their order. Agents has the agent of each node.
	Nodes   []cluster.Node
	Agents  map[string]*cluster.Agent
	Watcher *cluster.Watcher
	Events  *cluster.Events
}

// New starts members and one agent for each node, and waits until all nodes are up.
func New(t *testing.T, options cluster.Options, nodes ...cluster.Node) *Site {
	t.Helper()
	s := &Site{
		Cluster: cluster.New(t, options), t: t, beat: cmp.Or(options.Heartbeat, Heartbeat),
		Hosts: map[string]*netns.Host{}, Agents: map[string]*cluster.Agent{},
	}
	if len(nodes) > 0 {
		s.Populate(nodes...)
	}
	return s
}

// Populate starts one agent for each node and waits until these nodes are up.
func (s *Site) Populate(nodes ...cluster.Node) {
	s.t.Helper()
	s.Nodes = append(s.Nodes, nodes...)
	for _, a := range s.StartAgents(Bound, nodes...) {
		s.Agents[a.Node.ID] = a
	}
}

// Watch starts the checker, and a process that follows the events.
func (s *Site) Watch(nodes []cluster.Node) {
	s.Watcher = cluster.Watch(s.t, cluster.Targets(nodes...), DialEvery, s.beat)
	s.Events = s.FollowEvents(s.Watcher)
}

// Verdict ends the watch, and fails the test unless the checker's rules held.
func (s *Site) Verdict() {
	s.t.Helper()
	s.Watcher.Verdict("-fix-within", FixWithin.String())
}

// Apply applies a topology file and waits until the topology is settled. On a busy
// machine, a node may be suspect for a moment. So Apply retries if the cluster refuses
// the file.
func (s *Site) Apply(name, file string) *cluster.Status {
	s.t.Helper()
	cluster.Until(s.t, Bound, "apply "+file, func() error {
		result := s.ApplyAccepting(file)
		if result.Code == 0 {
			return nil
		}
		if !strings.Contains(result.Stderr, "not up") && !strings.Contains(result.Stderr, "plan") {
			s.t.Fatal(result.String())
		}
		return fmt.Errorf("%s", result)
	})
	return s.Settled(Bound, name)
}

// KillAgents kills agents together with the services that they run.
func (s *Site) KillAgents(why string, ids ...string) {
	s.t.Helper()
	s.Watcher.Fault(why, ids...)
	for _, id := range ids {
		s.Agents[id].Kill()
	}
}

// Revive starts agents again and waits until their nodes are up.
func (s *Site) Revive(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.Agents[id].Start()
	}
	s.UntilState("up", ids...)
}

// UntilState waits until nodes are in a state.
func (s *Site) UntilState(state string, ids ...string) *cluster.Status {
	s.t.Helper()
	return s.Until(Bound, strings.Join(ids, ", ")+" "+state, func(status *cluster.Status) error {
		for _, n := range status.Nodes {
			if slices.Contains(ids, n.ID) && n.State != state {
				return fmt.Errorf("%s is %s", n.ID, n.State)
			}
		}
		return nil
	})
}
