package change

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/integration/checker/history"
	"roster/integration/cluster"
	"roster/integration/require"
	"roster/integration/session"
	"roster/integration/site"
)

// The tests in this file compare the plan that was printed before an apply with what
// the checker saw, wave by wave.

// announced returns what the checker should see in each wave: services that begin to
// answer, and services that stop answering. The checker cannot see stops after a drain,
// or changes of a slot.
func announced(p plan) (waves [][]string) {
	for _, w := range p.Waves {
		var seen []string
		for _, m := range w.Moves {
			switch m.Action {
			case "start", "undrain":
				seen = append(seen, "+"+m.Service+" "+m.Node)
			case "drain":
				seen = append(seen, "-"+m.Service+" "+m.Node)
			}
		}
		waves = append(waves, seen)
	}
	return waves
}

// A openSession is an open session that delays the drain of one wave. While it is open, the
// next wave cannot begin, so the test can check the result of this wave.
type openSession struct {
	wave          int
	service, node string
	session       *session.Session
}

// openSessions opens one session for each wave that drains a service with sessions.
func (s *fixture) openSessions(p plan) (blockers []openSession) {
	s.t.Helper()
	for i, w := range p.Waves {
		at := slices.IndexFunc(w.Moves, func(m move) bool {
			return m.Action == "drain" && (m.Service == "imap" || strings.HasPrefix(m.Service, "smtp"))
		})
		if at >= 0 {
			m := w.Moves[at]
			blockers = append(blockers, openSession{i, m.Service, m.Node, session.Open(s.t, s.addressOf(m.Service, m.Node))})
		}
	}
	return blockers
}

// answering returns the services that answer, according to the checker's log.
func (s *fixture) answering() (map[string]bool, error) {
	records, err := history.Read(filepath.Join(s.Watcher.Dir, history.FileName))
	if err != nil {
		return nil, err // the last line may be incomplete
	}
	set := map[string]bool{}
	for _, r := range records {
		if r.Kind != history.KindChange {
			continue
		}
		if what := r.Service + " " + r.Node; r.Answers {
			set[what] = true
		} else {
			delete(set, what)
		}
	}
	return set, nil
}

// untilAnswering waits until exactly these services answer the checker.
func (s *fixture) untilAnswering(what string, set map[string]bool) {
	s.t.Helper()
	cluster.Until(s.t, site.Bound, what+": the set that answers", func() error {
		found, err := s.answering()
		if err != nil {
			return err
		}
		for one := range set {
			if !found[one] {
				return fmt.Errorf("%s does not answer", one)
			}
		}
		for one := range found {
			if !set[one] {
				return fmt.Errorf("%s answers", one)
			}
		}
		return nil
	})
}

// checkWaves checks each wave that an open session blocks. It waits until exactly those services answer
// that the plan has after this wave, and then ends the session, so that the next wave
// can begin. At the end, it checks the result of the last wave.
func (s *fixture) checkWaves(step string, blockers []openSession, set map[string]bool, waves [][]string) {
	s.t.Helper()
	next := 0
	through := func(wave int) {
		for ; next <= wave; next++ {
			for _, change := range waves[next] {
				if change[0] == '+' {
					set[change[1:]] = true
				} else {
					delete(set, change[1:])
				}
			}
		}
	}
	for _, b := range blockers {
		through(b.wave)
		s.drains(b.service, b.node)
		s.untilAnswering(fmt.Sprintf("%s, wave %d", step, b.wave+1), set)
		if b.service == "imap" {
			if err := b.session.Ping(); err != nil {
				s.t.Errorf("%s, wave %d: the session on %s of %s: %v", step, b.wave+1, b.service, b.node, err)
			}
		}
		b.session.End()
	}
	through(len(waves) - 1)
	s.untilAnswering(step+", at its end", set)
}

// observedChanges returns the changes of one transition from the checker's log.
func observedChanges(t *testing.T, records []history.Record, step string) []history.Record {
	t.Helper()
	from, to := -1.0, -1.0
	for _, r := range records {
		if r.Mark == history.MarkApplied && r.Text == step {
			from = r.T
		}
		if r.Mark == history.MarkExpect && r.Text == step {
			to = r.T
		}
	}
	if from < 0 || to < 0 {
		t.Fatalf("the log has no %q", step)
	}
	var changes []history.Record
	for _, r := range records {
		if r.Kind == history.KindChange && !r.First && r.T > from && r.T <= to {
			changes = append(changes, r)
		}
	}
	return changes
}

// compare returns an error if the changes differ from the announced ones. Every change
// must be announced and happen once, and every announced change must happen. No change
// of a later wave may certainly happen before one of an earlier wave.
func compare(waves [][]string, changes []history.Record) error {
	wave := map[string]int{}
	for i, w := range waves {
		for _, what := range w {
			if _, twice := wave[what]; twice {
				return fmt.Errorf("%s is announced twice", what)
			}
			wave[what] = i
		}
	}
	when := map[string]history.Record{}
	for _, r := range changes {
		what := "-" + r.Service + " " + r.Node
		if r.Answers {
			what = "+" + r.Service + " " + r.Node
		}
		if _, known := wave[what]; !known {
			return fmt.Errorf("%s at %.3f was not announced", what, r.T)
		}
		if _, twice := when[what]; twice {
			return fmt.Errorf("%s at %.3f was seen twice", what, r.T)
		}
		when[what] = r
	}
	for what := range wave {
		if _, happened := when[what]; !happened {
			return fmt.Errorf("%s of wave %d was announced and never seen", what, wave[what]+1)
		}
	}
	for earlier, a := range when {
		for later, b := range when {
			// A change happens between the last dial with the old answer and the end of
			// the first dial with the new one.
			if wave[earlier] < wave[later] && b.T < a.Before {
				return fmt.Errorf("%s of wave %d was seen by %.3f, before %s of wave %d, which was not there at %.3f",
					later, wave[later]+1, b.T, earlier, wave[earlier]+1, a.Before)
			}
		}
	}
	return nil
}

// step is the result of one transition.
type step struct {
	name  string
	waves [][]string
	// pinned counts the waves that were checked while the next one could not begin.
	pinned int
}

// transition makes a plan, applies exactly this plan, and checks each wave.
func (s *fixture) transition(name, model string, floors map[string]int) step {
	s.t.Helper()
	file := s.TopologyFile(model, nil)
	var shown plan
	var blockers []openSession
	before := map[string]bool{}
	cluster.Until(s.t, site.Bound, "apply "+name, func() (err error) {
		shown = s.planOf(file)
		if before, err = s.answering(); err != nil {
			return err
		}
		blockers = s.openSessions(shown)
		s.Watcher.Floors(site.Lower(floors, nextFloors(shown, model)))
		s.Watcher.Applied(name)
		if err = s.applyPlan(file, shown); err != nil {
			for _, b := range blockers {
				b.session.End()
			}
		}
		return err
	})
	if !shown.KeepsFloors {
		s.t.Errorf("%s: the plan does not keep the floors: %+v", name, shown)
	}
	waves := announced(shown)
	s.checkWaves(name, blockers, before, waves)
	status := s.Settled(site.Bound, model)
	s.Watcher.Floors(site.FloorsOf(status))
	s.Watcher.Expect(name, status.Ready())
	s.untilAnswering(name, serving(s.MustAssignments()))
	return step{name, waves, len(blockers)}
}

// asPlanned applies models one after the other, and compares each change with its plan.
func asPlanned(t *testing.T, walk []string) {
	t.Helper()
	s := newFixture(t, site.Hosts(t))
	floors := site.FloorsOf(s.begin(walk[0]))
	var steps []step
	for i, model := range walk[1:] {
		steps = append(steps, s.transition(fmt.Sprintf("%d: %s to %s", i+1, walk[i], model), model, floors))
		status, err := s.Status()
		if err != nil {
			t.Fatal(err)
		}
		floors = site.FloorsOf(status)
	}
	s.Verdict()
	records, err := history.Read(filepath.Join(s.Watcher.Dir, history.FileName))
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range steps {
		if err := compare(one.waves, observedChanges(t, records, one.name)); err != nil {
			t.Errorf("%s: %v\nannounced: %v", one.name, err, one.waves)
			continue
		}
		t.Logf("%s: %d waves, as announced; at the end of %d of them the whole set was compared", one.name, len(one.waves), one.pinned)
	}
}

// nextFloors returns the floors of an example. All are 1, except some of the model
// mixed.
func nextFloors(p plan, model string) map[string]int {
	floors := map[string]int{}
	for _, service := range slices.Collect(maps.Keys(p.LowestReady)) {
		floors[service] = 1
	}
	if model == "mixed" {
		floors["imap"], floors["smtp-outbound"] = 3, 2
	}
	return floors
}

func TestWhatHappensIsWhatThePlanAnnouncedWaveByWave(t *testing.T) {
	require.Real(t)
	t.Parallel() // it waits most of the time
	asPlanned(t, []string{"service-specific", "mixed", "paired"})
}

func TestTenTransitionsHappenAsTheirPlansAnnounced(t *testing.T) {
	require.Soak(t)
	t.Parallel() // it waits most of the time
	asPlanned(t, []string{
		"weighted", "unified", "service-specific", "geographic", "paired", "mixed", "weighted", "geographic", "unified", "mixed", "service-specific",
	})
}

func TestTheComparisonFindsWhatWasNotAnnounced(t *testing.T) {
	change := func(what string, answers bool, before, at float64) history.Record {
		service, node, _ := strings.Cut(what, " ")
		return history.Record{T: at, Kind: history.KindChange, Service: service, Node: node, Answers: answers, Before: before}
	}
	waves := [][]string{{"+imap node-3", "+imap node-4"}, {"-imap node-1"}, {}, {"-imap node-2"}}
	good := []history.Record{
		change("imap node-4", true, 1.0, 1.1), change("imap node-3", true, 1.2, 1.3),
		change("imap node-1", false, 1.25, 1.35), // may have happened after the change of node-3
		change("imap node-2", false, 3.0, 3.1),
	}
	if err := compare(waves, good); err != nil {
		t.Error(err)
	}
	for name, bad := range map[string][]history.Record{
		"an order that was another":   {good[0], change("imap node-3", true, 2.2, 2.3), good[2], good[3]},
		"what is missing":             good[:3],
		"what nobody announced":       append(slices.Clone(good), change("jmap node-1", false, 4, 4.1)),
		"what came back":              append(slices.Clone(good), change("imap node-1", true, 4, 4.1)),
		"what was seen a second time": append(slices.Clone(good), good[3]),
	} {
		if err := compare(waves, bad); err == nil {
			t.Errorf("%s was not found", name)
		}
	}
}
