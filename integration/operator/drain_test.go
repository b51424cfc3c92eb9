package operator

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
)

// ordersTopology lets two of three nodes serve imap, both possible nodes serve jmap,
// and two of four serve webdav. Each floor is the number of nodes that serve.
const ordersTopology = `cluster: example-mail
name: orders
pools:
  - {name: imap, services: [imap], count: 2, nodes: ["node-[1-3]"]}
  - {name: store, services: [jmap], count: 2, nodes: ["node-[4-5]"]}
  - {name: web, services: [webdav], count: 2, nodes: ["node-[6-9]"]}
services:
  - {name: imap, floor: 2, drain_timeout: 2m}
  - {name: jmap, floor: 2, drain_timeout: 1s}
  - {name: webdav, floor: 2, drain_timeout: 1s}
`

func newOrders(t *testing.T) *fixture {
	t.Helper()
	var nodes []cluster.Node
	for i := range 9 {
		service := []string{"imap", "imap", "imap", "jmap", "jmap", "webdav", "webdav", "webdav", "webdav"}[i]
		nodes = append(nodes, cluster.Builtin(t, fmt.Sprintf("node-%d", i+1), "a", fmt.Sprintf("z%d", i+1), service))
	}
	s := newFixture(t, nodes)
	status := s.Apply("orders", s.File("orders.yaml", ordersTopology+policy))
	s.Watch(nodes)
	s.Watcher.Floors(site.FloorsOf(status))
	s.Watcher.Expect("orders", status.Ready())
	s.Watcher.Repair(true)
	return s
}

func TestDrainsAndFreezesSurviveFailures(t *testing.T) {
	require.Long(t)
	t.Parallel()
	s := newOrders(t)
	s.drainUnderTwoLeaders()
	s.drainCalledOff()
	s.drainThatAFloorBlocks()
	s.frozenThroughADeath()
	s.Verdict()
}

// spare returns the node among these that serves nothing.
func spare(all []site.Assignment, among ...string) string {
	for _, id := range among {
		if !slices.ContainsFunc(all, func(d site.Assignment) bool { return d.Node == id }) {
			return id
		}
	}
	return ""
}

// drainUnderTwoLeaders kills the leader during a drain. The command that waits for the
// drain must continue to wait.
func (s *fixture) drainUnderTwoLeaders() {
	t := s.t
	t.Helper()
	before := s.MustAssignments()
	leaves, comes := site.NodesServing(before, "imap")[0], spare(before, "node-1", "node-2", "node-3")
	from := s.Newest()
	client := testmail.Hold(t, s.address(leaves, "imap"))
	waited := make(chan cluster.Result, 1)
	go func() {
		waited <- s.CLI("node", "drain", leaves, "--deadline", "10m", "--reason", "new disk", "--wait")
	}()
	s.wanted(leaves, "imap", "draining")
	begun := time.Now()
	dead := s.leaderDies()
	s.Leader(site.Bound)
	t.Logf("a drain: the next leader was there %.1f s after the first was killed", time.Since(begun).Seconds())
	s.untilReason("NODE_DRAINING", leaves, "new disk", "imap")
	if err := client.Do("NOOP"); err != nil {
		t.Errorf("a session on the node that is drained: %v", err)
	}
	select {
	case r := <-waited:
		t.Fatalf("nobody waited for the session: %s", r)
	default:
	}
	_ = client.Close()
	r := (<-waited).OK(t)
	wantWords(t, "the drain", r.Stdout+r.Stderr, leaves+" is drained")
	s.wanted(leaves, "imap", "")
	s.until(comes+" has its slot", func(now []site.Assignment) error {
		if !slices.Contains(now, site.Assignment{Node: comes, Service: "imap", Pool: "imap", Wanted: "serving"}) {
			return fmt.Errorf("%+v", now)
		}
		return nil
	})
	// The replacement must be started and ready before the old node begins to drain.
	order := []string{"assignment.start " + comes, "service.ready " + comes, "assignment.drain " + leaves, "assignment.stop " + leaves}
	cluster.Until(t, site.Bound, "the events are told", func() error {
		var seen []string
		for _, e := range s.Events.Since(from, "") {
			if line := e.Kind + " " + e.Node; e.Service == "imap" && slices.Contains(order, line) {
				seen = append(seen, line)
			}
		}
		if !slices.Equal(seen, order) {
			return fmt.Errorf("%q", seen)
		}
		return nil
	})
	dead.Start()
	s.Order(site.Bound, "node", "undrain", leaves)
	s.Until(site.Bound, leaves+" is free", func(status *cluster.Status) error {
		if status.State != "ok" || !status.Settled {
			return fmt.Errorf("%s: %s", status.State, status.Sentences.String())
		}
		return nil
	})
	if now := spare(s.MustAssignments(), leaves); now != leaves {
		t.Errorf("%s serves again: %+v", leaves, s.MustAssignments())
	}
}

// drainCalledOff ends a drain early, under a new leader. All assignments must be as
// before.
func (s *fixture) drainCalledOff() {
	t := s.t
	t.Helper()
	before := s.MustAssignments()
	stays := site.NodesServing(before, "imap")[0]
	client := testmail.Hold(t, s.address(stays, "imap"))
	s.CLI("node", "drain", stays, "--reason", "a mistake").OK(t)
	dead := s.leaderDies() // the replacement may not have started yet
	s.wanted(stays, "imap", "draining")
	s.Order(site.Bound, "node", "undrain", stays)
	cluster.Until(t, site.Bound, "everything is as before", func() error { return s.Same(before, nil) })
	dead.Start()
	s.Until(site.Bound, "settled", func(status *cluster.Status) error {
		if status.State != "ok" || !status.Settled {
			return fmt.Errorf("%s: %s", status.State, status.Sentences.String())
		}
		return nil
	})
	if err := s.Same(before, nil); err != nil {
		t.Errorf("a drain that was called off: %v", err)
	}
	if err := client.Do("NOOP"); err != nil {
		t.Errorf("a session over it all: %v", err)
	}
	_ = testmail.Hold(t, s.address(stays, "imap")).Close() // the node accepts new sessions
	_ = client.Close()
}

// drainThatAFloorBlocks drains a node whose jmap no other node can take. Nothing may
// move, and both the command and status must say why.
func (s *fixture) drainThatAFloorBlocks() {
	t := s.t
	t.Helper()
	before := s.MustAssignments()
	begun := time.Now()
	r := s.CLI("node", "drain", "node-4", "--deadline", "4s", "--reason", "new disk", "--wait")
	if r.Code != 5 {
		t.Errorf("a drain that a floor blocks: %s", r)
	}
	t.Logf("a drain that a floor blocks, after %.1f s: %s", time.Since(begun).Seconds(), r)
	wantWords(t, "a drain that a floor blocks", r.Stderr, "will not become empty by itself", "jmap", "its floor is 2", "roster node undrain node-4")
	s.untilReason("FLOOR_BLOCKS_MOVE", "jmap", "node-4", "2")
	s.untilReason("NODE_DRAINING", "node-4", "true")
	s.unmoved(3*time.Second, "a drain that a floor blocks", before)
	status, err := s.Status()
	if err != nil || status.State == "floor_broken" || status.Settled {
		t.Errorf("a drain that a floor blocks: %+v, %v", status, err)
	}
	s.Order(site.Bound, "node", "undrain", "node-4")
	s.Until(site.Bound, "settled", func(status *cluster.Status) error {
		if status.State != "ok" || !status.Settled {
			return fmt.Errorf("%s: %s", status.State, status.Sentences.String())
		}
		return s.Same(before, nil)
	})
}
