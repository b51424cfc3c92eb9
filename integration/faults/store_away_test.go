package faults

import (
	"errors"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
)

// The database fails for one node, and its service moves. Then the database fails for
// all nodes, one after the other, and nothing moves any more. The gate of a sick node closes
// while enough others are ready, and opens again when all are sick.
func TestTheStoreIsAway(t *testing.T) {
	runScenario(t, scenario{runs: 2, mode: gate, nodes: 6, fault: func(s *testbed) {
		before, first, spare := s.servers(), s.serving()[0], s.free()
		s.Watcher.Fault("its store is away", first)
		s.setStoreAway(first, true)
		s.untilReason("SERVICE_CHECK_FAILS", "imap", first)
		var now []string
		cluster.Until(s.t, site.Bound, "another node serves for "+first, func() error {
			status, err := s.Status()
			if err == nil {
				now = status.Services["imap"].Nodes
				err = site.ReadyAgain(s.ready)(status)
			}
			return err
		})
		s.onlyChanged(before, "with the store away for one node", first, spare)

		duties, before := s.MustAssignments(), s.servers()
		for _, node := range now {
			s.Watcher.Fault("its store is away", node)
			s.setStoreAway(node, true)
			time.Sleep(time.Second) // the nodes lose it one after the other
		}
		s.setStoreAway("", true)
		s.untilReason("SAFE_MODE_ON")
		s.Watcher.Healed(now...) // no gate may close from now on
		// Roster may start other nodes if a floor is broken. Nodes that serve must continue,
		// even for longer than one move took.
		other := func(d site.Assignment) bool { return !slices.Contains(now, d.Node) }
		cluster.HoldsFor(s.t, 90*time.Second, "the store is away for all", func() error { return s.Same(duties, other) })
		s.onlyChanged(before, "with the store away for all", first)
		s.Watcher.Expect("all gates are open", map[string]int{"imap": len(now)})

		s.Watcher.Fault("its store may return later than the others", now...)
		s.setStoreAway("", false)
		for node := range s.Agents {
			s.setStoreAway(node, false)
		}
		s.Until(site.Bound, "safe mode ends", func(status *cluster.Status) error {
			if status.Sentences.Include("SAFE_MODE_ON") {
				return errors.New("safe mode is on")
			}
			return nil
		})
		s.settled("with the store back")
		s.Watcher.Healed(append(now, first)...)
		s.onlyChanged(before, "with the store back", first, spare) // both have a slot by now, and one leaves
	}})
}

// setStoreAway makes the store unreachable for a node, or reachable again. An empty node means
// all nodes.
func (s *testbed) setStoreAway(node string, away bool) {
	s.t.Helper()
	if err := s.store.SetAway(node+".example.test", away); err != nil {
		s.t.Fatal(err)
	}
}
