package failover

import (
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/require"
	"roster/integration/site"
)

// kills applies the models one after the other. Under each model, it kills one node
// that serves webdav and starts it again. If only two nodes serve webdav, it then kills
// both.
func kills(t *testing.T, models []string) {
	nodes := site.Hosts(t)
	s := newSite(t, nodes)
	var floors map[string]int
	for _, model := range models {
		file := s.TopologyFile(model, nil)
		if s.Watcher != nil {
			// Until the new floors are reached, the lower of the old and the new floor
			// is in force.
			s.Watcher.Floors(site.Lower(floors, map[string]int{"imap": 1, "jmap": 1, "webdav": 1, "smtp-inbound": 1, "smtp-outbound": 1}))
			s.Watcher.Applied(model)
		}
		status := s.Apply(model, file)
		floors = site.FloorsOf(status)
		if s.Watcher == nil {
			s.Watch(nodes)
		}
		s.Watcher.Floors(floors)
		s.Watcher.Expect(model, status.Ready())
		s.Watcher.Repair(true)
		before, baseline := s.MustAssignments(), status.Ready()
		webdav := site.NodesServing(before, "webdav")
		if len(webdav) < 2 {
			t.Fatalf("%s: webdav is served by %v", model, webdav)
		}
		s.killOne(model, before, baseline, webdav[0])
		if len(webdav) == 2 {
			s.killBoth(model, before, baseline, webdav)
		}
	}
	s.Verdict()
}

// killOne kills one node. The floors hold without it and no node is free, so nothing
// may move, neither while the node is away nor when it returns.
func (s *fixture) killOne(model string, before []site.Assignment, baseline map[string]int, victim string) {
	s.t.Helper()
	began := time.Now()
	s.KillAgents(model+": one node killed", victim)
	status := s.UntilState("down", victim)
	s.t.Logf("%s: %s killed, down after %.1f s (down_after %s)", model, victim, time.Since(began).Seconds(), site.DownAfter)
	if err := site.FloorsKept(status); err != nil {
		s.t.Errorf("%s without %s: %v", model, victim, err)
	}
	if status.State != "degraded" {
		s.t.Errorf("%s without %s: state %s", model, victim, status.State)
	}
	cluster.HoldsFor(s.t, site.ReplaceAfter+2*time.Second-time.Since(began), model+" without "+victim, func() error { return s.Same(before, nil) })
	s.Revive(victim)
	s.Until(site.Bound, model+" whole again", site.ReadyAgain(baseline))
	s.Watcher.Healed(victim)
	if err := s.Same(before, nil); err != nil {
		s.t.Errorf("%s after %s returned: %v", model, victim, err)
	}
}

// killBoth kills both nodes that serve webdav. A stand-in must restore the floor as
// soon as they are down, and nothing else may move. The stand-in must stop after the
// nodes have returned.
func (s *fixture) killBoth(model string, before []site.Assignment, baseline map[string]int, victims []string) {
	s.t.Helper()
	began := time.Now()
	from := s.Newest()
	s.KillAgents(model+": both carriers of webdav killed", victims...)
	s.UntilState("down", victims...)
	down := time.Since(began)
	// The services that only these two nodes served: webdav, and others in the same
	// pool.
	isStandIn := func(d site.Assignment) bool {
		return d.StandIn && !slices.Contains(victims, d.Node) && !slices.ContainsFunc(site.NodesServing(before, d.Service), func(id string) bool {
			return !slices.Contains(victims, id)
		})
	}
	s.Until(site.Bound, model+": webdav is served elsewhere", site.FloorsKept)
	s.t.Logf("%s: %s killed, down after %.1f s, webdav ready elsewhere after %.1f s (goal: down_after %s and 2 s)",
		model, strings.Join(victims, " and "), down.Seconds(), time.Since(began).Seconds(), site.DownAfter)
	standIns := map[string]site.Assignment{}
	for _, d := range s.MustAssignments() {
		if _, twice := standIns[d.Service]; isStandIn(d) && twice {
			s.t.Errorf("%s: %s has two stand-ins: %+v", model, d.Service, s.MustAssignments())
		} else if isStandIn(d) {
			standIns[d.Service] = d
		}
	}
	if standIns["webdav"].Node == "" {
		s.t.Fatalf("%s: no node stands in for webdav: %+v", model, s.MustAssignments())
	}
	onlyStandIn := func() error {
		return s.Same(before, func(d site.Assignment) bool { return standIns[d.Service] == d })
	}
	// After replace_after, no node is free to take their slots. The slots stay open,
	// and the stand-in stays where it is.
	cluster.HoldsFor(s.t, site.ReplaceAfter+2*time.Second-time.Since(began), model+" without "+strings.Join(victims, " and "), onlyStandIn)
	status, err := s.Status()
	if err == nil {
		err = site.FloorsKept(status)
	}
	if err != nil {
		s.t.Errorf("%s past replace_after: %v", model, err)
	}
	s.Revive(victims...)
	s.Watcher.Healed(victims...)
	s.Until(site.Bound, model+" whole again", site.ReadyAgain(baseline))
	cluster.Until(s.t, site.Bound, model+": the stand-ins have ended", func() error { return s.Same(before, nil) })
	if starts := s.Events.Since(from, "assignment.start"); len(starts) > 0 {
		s.t.Logf("%s: %d starts: %+v", model, len(starts), starts)
	}
}

func TestFloorsAreFixedWhenNodesDieInServiceSpecificAndMixed(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	kills(t, []string{"service-specific", "mixed"})
}
