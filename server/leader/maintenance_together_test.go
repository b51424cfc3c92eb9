package leader

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const allNodes = "name: t\npools: [{name: mail, services: [imap], all: true}]\n"

func (s *site) succeeds(string) v1.MaintenanceOutcome { return succeeded }

// useStore makes the agents of nodes name a store.
func (s *site) useStore(store string, ids ...string) {
	for _, id := range ids {
		claims := fixture.Claims("imap")
		claims.Services[0].Storage = store
		s.Must(fsm.Command(&storev1.RegisterNode{Id: id, Instance: fixture.Instance(id), Claims: claims, Capability: 3, BootId: "b", ReportedGeneration: s.hosts[id].generation}))
	}
	s.pass(5 * time.Second)
}

// waitsForCaller starts a maintenance whose caller leaves as soon as the first node drains.
func (s *site) waitsForCaller(settings *v1.MaintenanceSettings) {
	s.start(settings)
	s.await("a node drains", func() bool { return len(maintenance.Taken(s.m())) > 0 })
	s.try(&storev1.AskMaintenance{Run: s.run, Leave: true})
	s.run = 0
	s.await("it is empty", func() bool { return s.entry(maintenance.Taken(s.m())[0]).GetReadyTime() != nil })
}

func TestANodeWithoutWorkIsGivenBackToAFloorAndTakenAgainLater(t *testing.T) {
	inSite(t, 2, 0, allNodes, func(s *site) {
		s.work = s.succeeds
		s.waitsForCaller(settingsOf(maintenance.Command, 1))
		s.kill("n2")
		s.await("n1 serves again", func() bool { return s.answering()["imap"] == 1 })
		s.resume()
		if s.pass(time.Minute); s.entry("n1").GetPhase() != maintenance.Pending || s.entry("n1").GetWaiting().GetCode() != reasons.NodeNotTaken {
			t.Fatalf("%v", s.m())
		}
		s.boot("n2")
		s.awaitState(finished)
		s.hasWorked("n1", "n2")
	})
}

func TestUnderSchema2AnAbortGivesTheNodeBack(t *testing.T) {
	inSiteWithSchema(t, 2, 2, 0, allNodes, func(s *site) {
		s.work = s.succeeds
		s.waitsForCaller(settingsOf(maintenance.Command, 1))
		s.kill("n2")
		s.await("n1 serves again", func() bool { return s.answering()["imap"] == 1 })
		if s.m().GetState() != v1.MaintenanceState_MAINTENANCE_STATE_ABORTED || len(s.worked) > 0 {
			t.Fatalf("%v", s.m())
		}
	})
}

func TestANodeOnWhichWorkHasBegunIsNotGivenBack(t *testing.T) {
	inSite(t, 2, 0, allNodes, func(s *site) {
		s.work = func(string) v1.MaintenanceOutcome { return workFailed }
		s.start(settingsOf(maintenance.Command, 1))
		s.stopsAt("n1", reasons.WorkFailed)
		s.kill("n2")
		s.pass(30 * time.Second)
		s.resume()
		if s.pass(time.Minute); !s.drained("n1") {
			t.Fatalf("%v", s.m())
		}
	})
}

func TestNodesWithLocalMailboxesAreTakenOneAtATimeIfThatIsAllowed(t *testing.T) {
	inSite(t, 3, 0, allNodes, func(s *site) {
		s.useStore("local", "n1", "n2", "n3")
		settings := settingsOf(maintenance.Command, 2)
		settings.AllowStop, s.work = true, s.succeeds
		if plan := s.plan(settings); len(plan.GetOutages()) != 3 || plan.GetNotices()[0].GetCode() != reasons.NodeHasOutage {
			t.Fatalf("%v", plan)
		}
		s.each = func() {
			if taken := maintenance.Taken(s.m()); len(taken) > 1 {
				t.Fatalf("%v are taken at once", taken)
			}
		}
		s.start(settings)
		s.awaitState(finished)
		s.hasWorked("n1", "n2", "n3")
	})
}

func TestAllowStopAcceptsOnlyTheOutagesOfThePlan(t *testing.T) {
	inSite(t, 2, 0, allNodes+"services: [{name: imap, floor: 0}]\n", func(s *site) {
		s.useStore("files", "n1", "n2")
		settings := settingsOf(maintenance.Command, 1)
		settings.AllowStop, s.work = true, s.succeeds
		s.waitsForCaller(settings)
		s.kill("n2")
		s.pass(30 * time.Second)
		s.resume()
		if s.pass(time.Minute); len(s.worked) > 0 || s.answering()["imap"] != 1 {
			t.Fatalf("%v", s.m())
		}
	})
}

func TestTheGrantOfARemovedNodeWaitsForItsResult(t *testing.T) {
	inSite(t, 3, 0, allNodes, func(s *site) {
		s.start(settingsOf(maintenance.Command, 1))
		run := s.run
		s.work = func(string) v1.MaintenanceOutcome { s.run = 0; return succeeded } // the command still runs
		s.await("the grant", func() bool { return len(s.worked) > 0 })
		s.Remove("n1")
		delete(s.hosts, "n1")
		if s.pass(10 * time.Second); !slices.Equal(maintenance.Taken(s.m()), []string{"n1"}) {
			t.Fatalf("%v", s.m())
		}
		if _, refusal := s.try(&storev1.ReportMaintenance{Run: run, Node: "n1", Outcome: succeeded}); refusal != "" {
			t.Fatal(refusal)
		}
		s.run, s.work = run, s.succeeds
		s.awaitState(finished)
		s.hasWorked("n1", "n2", "n3")
	})
}

func TestTheMemberOfARemovedNodeMayStillGoDown(t *testing.T) {
	inSite(t, 3, 3, allNodes, func(s *site) {
		s.work = s.succeeds // the host has not gone down yet
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("the result", func() bool { return len(maintenance.In(s.m(), maintenance.Returning)) > 0 })
		s.Remove(s.worked[0])
		delete(s.hosts, s.worked[0])
		s.jump(90 * time.Second) // a jump of the clock does not shorten the wait
		if s.pass(time.Minute); len(s.worked) != 1 {
			t.Fatalf("%v", s.m())
		}
		if s.pass(goesDownWithin + time.Minute); len(s.worked) != 2 { // each pass has a new leader
			t.Fatalf("%v", s.m())
		}
	})
}

// startWithOutages starts a maintenance of two nodes whose users have no other node.
func (s *site) startWithOutages() {
	s.useStore("local", "n1", "n2")
	settings := settingsOf(maintenance.Command, 1)
	settings.AllowStop, s.work = true, s.succeeds
	s.start(settings)
}

func TestAnAcceptedOutageEndsWhileNobodyCanDoTheWork(t *testing.T) {
	inSite(t, 2, 0, allNodes, func(s *site) {
		s.startWithOutages()
		s.await("a drain", func() bool { return len(maintenance.Taken(s.m())) > 0 })
		s.try(&storev1.AskMaintenance{Run: s.run, Leave: true})
		s.run = 0
		if s.pass(time.Minute); len(s.worked) > 0 || s.answering()["imap"] != 2 {
			t.Fatalf("%v", s.m())
		}
		s.resume()
		s.awaitState(finished)
		s.hasWorked("n1", "n2")
	})
}

func TestTheBakeOfANodeWithoutServicesSaysThatItTestsNothing(t *testing.T) {
	inSite(t, 3, 0, "name: t\npools: [{name: mail, services: [imap], count: 2}]\n", func(s *site) {
		s.leader = ""
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("n3 bakes as a spare", func() bool { return s.entry("n3").GetWaiting().GetCode() == reasons.BakeTestsNothing })
		s.awaitState(finished)
	})
}

func TestAFloorOfZeroLetsAMaintenanceTakeTheOnlyNode(t *testing.T) {
	inSite(t, 1, 0, allNodes+"services: [{name: imap, floor: 0}]\n", func(s *site) {
		s.useStore("files", "n1")
		settings := settingsOf(maintenance.Command, 1)
		plan := s.plan(settings)
		if len(plan.GetObstacles())+len(plan.GetOutages()) > 0 || plan.GetNotices()[0].GetCode() != reasons.NodeHasOutage {
			t.Fatalf("%v", plan)
		}
		s.work = s.succeeds
		s.start(settings)
		s.await("a drain", func() bool { return len(maintenance.Taken(s.m())) > 0 })
		s.try(&storev1.AskMaintenance{Run: s.run, Leave: true})
		s.run = 0
		if s.pass(time.Minute); len(s.worked) > 0 || s.answering()["imap"] != 1 {
			t.Fatalf("the outage goes on without a caller: %v", s.m())
		}
		s.resume()
		s.awaitState(finished)
		s.hasWorked("n1")
	})
}
