package leader

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/health/checkpart"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

// inPlaceSite is a site whose agents repeat their checks after the work, and see real clients.
type inPlaceSite struct {
	*site
	// deaf agents do not repeat their checks. Nodes in unused have had no client since their last change.
	deaf, unused map[string]bool
}

func withoutDrains(t *testing.T, undo bool, f func(inPlaceSite)) {
	t.Helper()
	inSite(t, 5, 0, fiveOfWhichFour, func(base *site) {
		s := inPlaceSite{site: base, deaf: map[string]bool{}, unused: map[string]bool{}}
		s.leader, s.each = "", s.followWork
		s.work = func(string) v1.MaintenanceOutcome { return succeeded }
		s.pass(time.Second)
		settings := settingsOf(maintenance.Command, 1)
		settings.NoDrain, settings.Undo = true, undo
		s.start(settings)
		f(s)
		if drains := s.Events(fsm.EventNodeDrain); len(drains) > 0 {
			t.Errorf("a node was drained: %v", drains)
		}
	})
}

func (s inPlaceSite) followWork() {
	for id, h := range s.hosts {
		if s.deaf[id] {
			continue
		}
		clients := &v1.Signal{Name: health.PartSignal(checkpart.Clients), Value: health.True, Passed: true, Config: "a"}
		if s.unused[id] {
			clients.Value = health.NotApplicable
		}
		h.extra = &v1.ServiceReport{CheckedWorkTime: health.WorkTime(s.Machine.State().Node(id)), Signals: []*v1.Signal{clients}}
	}
}

func (s inPlaceSite) isUnproven(id string) bool {
	return health.UnprovenOf(s.Machine.State().Node(id), "imap") != nil
}

func (s inPlaceSite) stopsWith(id, code string) {
	s.t.Helper()
	s.awaitState(maintenance.Stopped)
	if got := s.entry(id).GetFailure(); got.GetCode() != code {
		s.t.Fatalf("%s has failed with %v", id, got)
	}
}

func TestWorkInPlaceReachesEachNodeInTurn(t *testing.T) {
	withoutDrains(t, false, func(s inPlaceSite) {
		s.work = func(string) v1.MaintenanceOutcome {
			if unproven := slices.DeleteFunc(s.all(), func(id string) bool { return !s.isUnproven(id) }); len(unproven) != 1 {
				t.Errorf("%v are unproven", unproven)
			}
			return succeeded
		}
		s.awaitState(finished)
		s.hasWorked("n1", "n2", "n3", "n4", "n5")
	})
}

func TestAReportFromBeforeTheEndOfTheWorkProvesNothing(t *testing.T) {
	withoutDrains(t, false, func(s inPlaceSite) {
		s.work = func(id string) v1.MaintenanceOutcome {
			s.followWork() // the checks have passed since the grant
			s.deaf[id] = true
			s.world.run(5 * time.Second)
			return succeeded
		}
		s.stopsWith("n1", reasons.BakeFailed)
		s.hasWorked("n1")
		if !s.isUnproven("n1") {
			t.Error("old results have proven n1")
		}
	})
}

func TestWorkInPlaceSpreadsOnlyAfterAClientHasProvenIt(t *testing.T) {
	withoutDrains(t, false, func(s inPlaceSite) {
		s.unused["n1"], s.unused["n2"] = true, true
		s.pass(10 * clientComesWithin)
		s.hasWorked("n1")
		if why := s.entry("n1").GetWaiting(); why.GetCode() != reasons.ClientAwaited {
			t.Errorf("n1 waits for %v", why)
		}
		s.unused["n1"] = false
		s.pass(clientComesWithin / 2)
		s.hasWorked("n1", "n2")
		s.pass(2 * clientComesWithin)
		if s.m().GetState() != finished || !s.isUnproven("n2") || s.isUnproven("n1") {
			t.Errorf("%v", s.m())
		}
	})
}

func TestAResumeAfterAnUndoRepeatsTheWork(t *testing.T) {
	withoutDrains(t, true, func(s inPlaceSite) {
		s.work = func(id string) v1.MaintenanceOutcome {
			if len(s.worked) == 2 {
				return workFailed
			}
			if undoes := maintenance.Undoes(s.entry(id)); undoes != (len(s.worked) == 3) {
				t.Errorf("after %v, it undoes: %v", s.worked, undoes)
			}
			return succeeded
		}
		s.stopsWith("n2", reasons.WorkUndone)
		s.resume()
		s.awaitState(finished)
		s.hasWorked("n1", "n2", "n2", "n2", "n3", "n4", "n5")
	})
}

func TestAnUndoThatRepairsNothingHasFailed(t *testing.T) {
	withoutDrains(t, true, func(s inPlaceSite) {
		s.work = func(id string) v1.MaintenanceOutcome {
			s.kill(id)
			return succeeded
		}
		s.stopsWith("n1", reasons.UndoFailed)
		s.hasWorked("n1", "n1")
	})
}

func TestNoOtherNodeMayStopOnTheStrengthOfOneThatIsBeingChanged(t *testing.T) {
	withoutDrains(t, false, func(s inPlaceSite) {
		mayStop := func() bool {
			state := s.Machine.State()
			answer, err := newMaintenanceView(t.Context(), state, state.Effective(), s, s.now()).site.Check(stop.Question{Nodes: []string{"n5"}})
			return err == nil && len(answer.Against) == 0
		}
		s.work = func(string) v1.MaintenanceOutcome {
			s.run = 0 // the caller never reports
			return succeeded
		}
		s.pass(time.Minute)
		if s.hasWorked("n1"); mayStop() || !s.isUnproven("n1") {
			t.Fatalf("while the command runs, n5 may stop: %v; n1 is unproven: %v", mayStop(), s.isUnproven("n1"))
		}
		s.deaf["n1"] = true
		s.try(&storev1.AbortMaintenance{})
		if s.pass(time.Minute); !mayStop() || !s.isUnproven("n1") {
			t.Errorf("after the abort, n5 may stop: %v; n1 is unproven: %v", mayStop(), s.isUnproven("n1"))
		}
	})
}

func TestWorkInPlaceCountsOnNoSpare(t *testing.T) {
	const atItsFloor = "name: t\npools: [{name: mail, services: [imap], count: 2}]\nservices: [{name: imap, floor: 2}]\n"
	inSite(t, 3, 0, atItsFloor, func(s *site) {
		s.leader = ""
		drained, inPlace := settingsOf(maintenance.Command, 1), settingsOf(maintenance.Command, 1)
		inPlace.NoDrain = true
		if with, without := s.plan(drained).GetObstacles(), s.plan(inPlace).GetObstacles(); len(with) != 0 || len(without) != 2 {
			t.Errorf("with drains: %q; without: %q", reasons.Keys(with), reasons.Keys(without))
		}
	})
}

func TestAConfigThatTheDaemonHasNotReadIsNotProven(t *testing.T) {
	withoutDrains(t, false, func(s inPlaceSite) {
		s.work = func(id string) v1.MaintenanceOutcome {
			s.hosts[id].daemons = []*v1.DaemonReport{{Name: "mail", Running: true, ChangedConfig: "/etc/mail.conf"}}
			return succeeded
		}
		s.stopsWith("n1", reasons.BakeFailed)
		s.hasWorked("n1")
	})
}

func TestTheOnlyNodeOfATaskTakesWorkInPlace(t *testing.T) {
	const file = "name: t\npools: [{name: mail, services: [imap], all: true}, {name: push, services: [push], count: 1, shared: true}]\n"
	inSiteServing(t, fsm.Schema, 3, 0, file, []string{"imap", "push"}, func(s *site) {
		s.leader = ""
		inPlace := settingsOf(maintenance.Command, 1)
		inPlace.NoDrain = true
		if obstacles := s.plan(inPlace).GetObstacles(); len(obstacles) != 0 {
			t.Errorf("the obstacles are %q", reasons.Keys(obstacles))
		}
	})
}
