package change

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"roster/integration/checker/history"
	"roster/integration/cluster"
	"roster/integration/require"
	"roster/integration/site"
)

// partsOf returns a floor of one for imap in each zone, in the form that the checker
// needs: with the node ids of the zone.
func partsOf(nodes []cluster.Node, zones ...string) (parts []history.Part) {
	for _, zone := range zones {
		p := history.Part{Service: "imap", Name: "zone=" + zone, Floor: 1}
		for _, n := range nodes {
			if n.Zone == zone {
				p.Nodes = append(p.Nodes, n.ID)
			}
		}
		parts = append(parts, p)
	}
	return parts
}

// perZone returns a topology with imap on some nodes and jmap on others. imap must
// always be served in every zone.
func perZone(name, imap, jmap string) string {
	return fmt.Sprintf(`name: %s
pools:
  - {name: mailbox, services: [imap], count: 4, nodes: [%s]}
  - {name: web,     services: [jmap], count: 2, nodes: [%s]}
services:
  - {name: imap, floor: 2, floors: [{min: 1, per: zone}]}
policy: {drain_delay: 0s, down_after: %s, return_after: %s, replace_after: %s, max_moving: 100%%}
`, name, imap, jmap, site.DownAfter, site.ReturnAfter, 30*time.Minute)
}

// The floor of each zone is kept while imap moves within the zones. When a zone loses
// imap, a node in the same zone must take over.
func TestAFloorInEachZoneIsKeptThroughARolloutAndALoss(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	var nodes []cluster.Node
	for i, zone := range []string{"a1", "a1", "a1", "a2", "a2", "a2"} {
		nodes = append(nodes, cluster.Builtin(t, fmt.Sprintf("node-%d", i+1), "a", zone, "imap", "jmap"))
	}
	s := newFixture(t, nodes)
	s.Apply("first", s.File("first.yaml", perZone("first", "node-1, node-2, node-4, node-5", "node-3, node-6")))
	s.Watch(nodes)
	floors := map[string]int{"imap": 2, "jmap": 1}
	s.Watcher.FloorsAndParts(floors, partsOf(nodes, "a1", "a2"))
	s.Watcher.Repair(true)
	s.untilAnswering("first", serving(s.MustAssignments()))

	s.Watcher.Applied("second")
	s.applied(s.File("second.yaml", perZone("second", "node-2, node-3, node-5, node-6", "node-1, node-4")))
	status := s.Settled(site.Bound, "second")
	before := s.MustAssignments()
	s.untilAnswering("second", serving(before))
	s.Watcher.Expect("second", status.Ready())

	// Both imap nodes of zone a2 fail. imap still has two nodes in a1, but none in a2.
	// Only node-4 is left there.
	lost := []string{"node-5", "node-6"}
	s.KillAgents("imap is lost in zone a2", lost...)
	s.UntilState("down", lost...)
	standIn := site.Assignment{Node: "node-4", Service: "imap", Pool: "mailbox", Wanted: "serving", StandIn: true}
	s.until("imap is served in zone a2", func(now []site.Assignment) error {
		if !slices.Contains(now, standIn) {
			return fmt.Errorf("assigned: %+v", now)
		}
		return nil
	})
	if err := s.Same(before, func(d site.Assignment) bool { return d == standIn }); err != nil {
		t.Error(err)
	}
	s.Revive(lost...)
	s.Watcher.Healed(lost...)
	cluster.Until(t, site.Bound, "it is given back", func() error { return s.Same(before, nil) })
	s.untilAnswering("given back", serving(before))
	s.Watcher.Expect("given back", status.Ready())
	s.Verdict()
}
