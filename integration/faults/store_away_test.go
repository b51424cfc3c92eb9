package faults

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/site"
)

// The database fails for one node, and its service moves. Then the database fails for
// all nodes, one after the other, and nothing moves any more.
func TestTheStoreIsAway(t *testing.T) {
	runScenario(t, scenario{runs: 2, mode: gate, nodes: 6, fault: func(s *testbed) {
		before, first, spare := s.servers(), s.serving()[0], s.free()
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
			s.setStoreAway(node, true)
			<-time.After(time.Second)
		}
		s.setStoreAway("", true)
		s.untilReason("SAFE_MODE_ON")
		// Roster may start other nodes if a floor is broken. Nodes that serve must continue,
		// even for longer than one move took.
		other := func(d site.Assignment) bool { return !slices.Contains(now, d.Node) }
		cluster.HoldsFor(s.t, 90*time.Second, "the store is away for all", func() error { return s.Same(duties, other) })
		s.onlyChanged(before, "with the store away for all", first)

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
		s.onlyChanged(before, "with the store back", first)
	}})
}

// setStoreAway makes the store unreachable for a node, or reachable again. An empty node means
// all nodes.
func (s *testbed) setStoreAway(node string, away bool) {
	s.t.Helper()
	if err := s.store.SetAway(strings.TrimPrefix(node, "mail-"), away); err != nil {
		s.t.Fatal(err)
	}
}
