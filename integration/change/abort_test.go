package change

import (
	"slices"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/require"
	"roster/integration/session"
	"roster/integration/site"
)

// These tests stop a rollout in the middle, at a wave that drains an IMAP server with
// an open session.

// stopAtDrain applies a model and stops at the last wave but one that drains imap. It returns
// the open session that delays this wave.
func (s *fixture) stopAtDrain(model string, floors map[string]int) *session.Session {
	s.t.Helper()
	file := s.TopologyFile(model, nil)
	var middle []move
	for _, w := range s.planOf(file).Waves {
		for _, m := range w.Moves {
			if m.Action == "drain" && m.Service == "imap" {
				middle = append(middle, m)
				break
			}
		}
	}
	if len(middle) == 0 {
		s.t.Fatalf("no wave towards %s drains imap", model)
	}
	at := middle[max(0, len(middle)-2)]
	open := session.Open(s.t, s.addressOf("imap", at.Node))
	s.Watcher.Floors(site.Lower(floors, nextFloors(s.planOf(file), model)))
	s.Watcher.Applied(model)
	s.applied(file)
	s.drains("imap", at.Node)
	return open
}

// untouched waits until the moves of a stopped rollout have ended. After that, it fails
// the test if another assignment changes.
func (s *fixture) untouched(what string) []site.Assignment {
	s.t.Helper()
	var before []site.Assignment
	cluster.Until(s.t, site.Bound, what, func() error {
		before = s.MustAssignments()
		<-time.After(site.Heartbeat)
		return s.Same(before, nil)
	})
	s.untilAnswering(what, serving(before))
	cluster.HoldsFor(s.t, 2*site.Heartbeat, what, func() error { return s.Same(before, nil) })
	return before
}

// aborted begins a change, aborts it in the middle, and checks that the cluster returns
// to the old state.
func (s *fixture) aborted(from, to string) {
	s.t.Helper()
	name := from + " to " + to + " and back"
	status := s.Apply(from, s.TopologyFile(from, nil))
	before, floors := s.MustAssignments(), site.FloorsOf(status)
	s.Watcher.Floors(floors)
	s.untilAnswering(from, serving(before))
	open := s.stopAtDrain(to, floors)
	now := s.MustAssignments()
	moved := 0
	for _, d := range now {
		if !slices.Contains(before, d) {
			moved++
		}
	}
	if moved == 0 {
		s.t.Errorf("%s: nothing had moved yet", name)
	}
	s.Watcher.Applied("abort: " + name)
	result := s.CLI("rollout", "abort", "--yes", "--reason", "second thoughts").OK(s.t)
	wantWords(s.t, "rollout abort", result.Stdout+result.Stderr, "goes back")
	status = s.Settled(site.Bound, from)
	cluster.Until(s.t, site.Bound, name+": the very same sets and slots", func() error { return s.Same(before, nil) })
	s.untilAnswering(name, serving(before))
	s.Watcher.Floors(site.FloorsOf(status))
	s.Watcher.Expect(name, status.Ready())
	if err := open.Ping(); err != nil {
		s.t.Errorf("%s: a session on what was drained and taken back: %v", name, err)
	}
	open.End()
	s.untilRollout(name+": over", func(r rollout) bool { return r.State == "done" })
	s.t.Logf("%s: %d of %d assignments were others when it was aborted", name, moved, len(now))
}

func TestAnAbortInTheMiddleReturnsToTheVerySameSets(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t, site.Hosts(t))
	status := s.begin("mixed")
	if r := s.CLI("rollout", "abort", "--yes"); r.Code != 1 {
		t.Errorf("abort where nothing is in progress: %s", r)
	}
	s.aborted("mixed", "geographic")

	// The next rollout is paused in the middle and then resumed.
	before, floors := s.MustAssignments(), site.FloorsOf(status)
	open := s.stopAtDrain("paired", floors)
	s.CLI("rollout", "pause", "--reason", "look at it first").OK(t)
	paused := s.untilRollout("it is paused", func(r rollout) bool { return r.State == "paused" })
	if paused.Pause == nil || paused.Pause.Reason != "look at it first" || paused.Starts+paused.Stops == 0 {
		t.Errorf("paused: %+v", paused)
	}
	if err := open.Ping(); err != nil {
		t.Error(err)
	}
	open.End() // moves in progress finish, and no other begins
	half := s.untouched("while it is paused")
	if err := s.Same(before, nil); err == nil {
		t.Error("nothing had moved when it was paused")
	}
	if r := s.CLI("rollout", "pause"); r.Code != 0 {
		t.Errorf("a pause of what is paused: %s", r)
	}
	s.CLI("rollout", "resume").OK(t)
	status = s.Settled(site.Bound, "paired")
	if err := s.Same(half, nil); err == nil {
		t.Error("nothing moved after it was resumed")
	}
	s.Watcher.Floors(site.FloorsOf(status))
	s.untilAnswering("paired", serving(s.MustAssignments()))
	s.Watcher.Expect("paired", status.Ready())
	if r := s.CLI("rollout", "resume"); r.Code != 1 {
		t.Errorf("resume of what is not paused: %s", r)
	}
	s.Verdict()
}
