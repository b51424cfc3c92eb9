package operator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
)

// frozenThroughADeath checks that a freeze delays the repair of a broken floor until
// the freeze expires. A freeze of any scope that includes the repair does the same. A
// freeze of another scope does not.
func (s *fixture) frozenThroughADeath() {
	t := s.t
	t.Helper()
	before := s.MustAssignments()
	baseline := s.Until(site.Bound, "settled", func(status *cluster.Status) error {
		if !status.Settled {
			return fmt.Errorf("%v", status.Sentences)
		}
		return nil
	}).Ready()
	web := site.NodesServing(before, "webdav")
	free := slices.DeleteFunc([]string{"node-6", "node-7", "node-8", "node-9"}, func(id string) bool { return slices.Contains(web, id) })

	s.Watcher.Repair(false)
	s.freeze("--for", "1h", "--reason", "the switch is replaced")
	s.KillAgents("in a freeze of all", web[0])
	s.UntilState("down", web[0])
	s.firstSentence("all", "the switch is replaced")
	s.unmoved(3*time.Second, "frozen", before)
	// The operator ends the long freeze early. A short one continues, and expires.
	long := s.frozen()[0]
	s.freeze("--for", "8s", "--reason", "nearly done")
	s.CLI("unfreeze", long.ID).OK(t)
	short := s.frozen()
	if len(short) != 1 || short[0].Reason != "nearly done" {
		t.Fatalf("frozen: %+v", short)
	}
	s.firstSentence("all", "nearly done")
	s.Watcher.Repair(true)
	cluster.HoldsFor(t, time.Until(short[0].Expires)-2*time.Second, "frozen until "+short[0].Expires.String(), func() error { return s.Same(before, nil) })
	s.Until(site.Bound, "fixed by itself", site.FloorsKept)
	t.Logf("the floor was kept again %.1f s after the freeze expired", time.Since(short[0].Expires).Seconds())
	first := s.standIn(before, free)
	second := free[1-slices.Index(free, first)]

	// Only one free node is left. Freezes of each scope that includes this node prevent
	// it from standing in, one after the other.
	s.Watcher.Repair(false)
	withFirst := s.MustAssignments()
	s.freeze("--scope", "service:webdav", "--for", "1h", "--reason", "service:webdav is looked at")
	s.KillAgents("in a freeze of a scope", web[1])
	s.UntilState("down", web[1])
	last := "service:webdav"
	for _, scope := range []string{"pool:web", zoneOf(s.node(second)), "node:" + second} {
		s.firstSentence(last, last+" is looked at")
		s.unmoved(2*time.Second, "frozen: "+last, withFirst)
		s.freeze("--scope", scope, "--for", "1h", "--reason", scope+" is looked at")
		s.CLI("unfreeze", "--scope", last).OK(t)
		last = scope
	}
	s.firstSentence(last, last+" is looked at")
	s.unmoved(2*time.Second, "frozen: "+last, withFirst)
	// Freezes of other scopes must not prevent the repair.
	for _, scope := range []string{"service:imap", "pool:imap", zoneOf(s.node(web[0])), "node:node-1", "node:" + web[1]} {
		s.freeze("--scope", scope, "--for", "1h", "--reason", "something else")
	}
	s.unmoved(time.Second, "frozen: "+last, withFirst)
	ended := time.Now()
	s.CLI("unfreeze", "--scope", last).OK(t)
	s.Watcher.Repair(true)
	s.Until(site.Bound, "fixed at the word", site.FloorsKept)
	t.Logf("the floor was kept again %.1f s after the freeze was ended", time.Since(ended).Seconds())
	if status, err := s.Status(); err != nil || status.State != "frozen" {
		t.Errorf("floors are kept, other scopes are frozen: %+v, %v", status, err)
	}
	s.CLI("unfreeze", "--all").OK(t)
	if left := s.frozen(); len(left) > 0 {
		t.Errorf("still frozen: %+v", left)
	}
	s.Revive(web...)
	s.Watcher.Healed(web...)
	s.Until(site.Bound, "whole again", site.ReadyAgain(baseline))
	cluster.Until(t, site.Bound, "as before", func() error { return s.Same(before, nil) })
}

// zoneOf returns the zone of a node as a scope of a freeze.
func zoneOf(n cluster.Node) string { return "zone:" + n.Region + "/" + n.Zone }

func (s *fixture) freeze(flags ...string) {
	s.t.Helper()
	s.CLI(append([]string{"freeze"}, flags...)...).OK(s.t)
}

type frozenScope struct {
	ID      string       `json:"id"`
	Scope   string       `json:"scope"`
	Reason  cluster.Text `json:"reason"`
	Actor   string       `json:"actor"`
	Expires time.Time    `json:"expire_time"`
}

// frozen returns the freezes that `roster freeze list` shows.
func (s *fixture) frozen() []frozenScope {
	s.t.Helper()
	var list struct {
		Freezes []frozenScope `json:"freezes"`
	}
	cluster.Until(s.t, site.Bound, "list the freezes", func() error { return s.JSON(&list, "freeze", "list") })
	return list.Freezes
}

// firstSentence waits until the first sentence of status is the freeze with this scope
// and reason. The state is still floor_broken, since that is worse than frozen.
func (s *fixture) firstSentence(scope, reason string) {
	s.t.Helper()
	s.Until(site.Bound, "the floor is broken, and frozen", func(status *cluster.Status) error {
		if status.State != "floor_broken" || len(status.Sentences) == 0 || !status.Sentences[0].Is("FROZEN", scope, reason) {
			return fmt.Errorf("%s: %s", status.State, status.Sentences.String())
		}
		return nil
	})
	r := s.CLI("status")
	line, _, _ := strings.Cut(r.Stdout, "\n")
	if !strings.HasPrefix(line, "FLOOR BROKEN") || !hasAll(strings.Join(strings.Fields(r.Stdout), " "), []string{"roster unfreeze ", reason}) {
		s.t.Errorf("status begins %q: %s", line, r)
	}
	if r := s.CLI("status", "--check"); r.Code != 2 {
		s.t.Errorf("status --check: %s", r)
	}
}

// standIn returns the free node that serves webdav as a stand-in.
func (s *fixture) standIn(before []site.Assignment, free []string) string {
	s.t.Helper()
	for _, d := range s.MustAssignments() {
		if d.Service == "webdav" && d.StandIn && slices.Contains(free, d.Node) && !slices.Contains(before, d) {
			return d.Node
		}
	}
	s.t.Fatalf("nobody stands in: %+v", s.MustAssignments())
	return ""
}
