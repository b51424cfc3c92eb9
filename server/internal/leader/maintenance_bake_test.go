package leader

import (
	"testing"
	"time"

	"roster/fsm"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// A spare keeps the slot of n1, so its bake tests nothing. Its service first starts when n2 drains.
func TestWorkThatBreaksANodeAfterItsBakeReachesNoOtherNode(t *testing.T) {
	for name, answer := range map[string]func(*site){
		"repaired": func(s *site) {
			clear(s.hosts["n1"].broken)
			s.Must(fsm.Command(&storev1.RetryNode{Id: "n1"}))
		},
		"cordoned": func(s *site) { s.Must(fsm.Command(&storev1.CordonNode{Id: "n1", Cordoned: true})) },
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, 5, 0, withASpare, func(s *site) {
				s.leader = ""
				s.work = func(id string) v1.MaintenanceOutcome {
					s.hosts[id].broken["imap"] = true
					return succeeded
				}
				s.start(settingsOf(maintenance.Command, 1))
				s.pass(15 * time.Minute) // longer than a backoff
				s.hasWorked("n1")
				if why := s.entry("n2").GetWaiting(); why.GetCode() != reasons.DoneNodeNotReady || why.GetArgs()["node"] != "n1" || s.drained("n2") {
					t.Fatalf("n2 is drained: %v, and waits for %v\n%s", s.drained("n2"), why, s.story())
				}
				s.work = func(string) v1.MaintenanceOutcome { return succeeded }
				answer(s)
				s.awaitState(finished)
			})
		})
	}
}

// refusingLogins starts a maintenance whose work leaves each node with unknown health.
func (s *site) refusingLogins() {
	s.leader = ""
	s.work = func(id string) v1.MaintenanceOutcome {
		s.hosts[id].unknownHealth = true
		return succeeded
	}
	s.start(settingsOf(maintenance.Command, 1))
}

const (
	withASpare    = "name: t\npools: [{name: mail, services: [imap], count: 4}]\nservices: [{name: imap, floor: 1}]\n"
	withoutASpare = "name: t\npools: [{name: mail, services: [imap], all: true}]\nservices: [{name: imap, floor: 1}]\n"
)

func TestNewUnknownHealthFailsTheBake(t *testing.T) {
	inSite(t, 5, 0, withoutASpare, func(s *site) {
		s.refusingLogins()
		s.pass(15 * time.Minute)
		if s.hasWorked("n1"); s.entry("n1").GetFailure().GetCode() != reasons.BakeFailed {
			t.Fatal(s.story())
		}
	})
}

func TestNewUnknownHealthOfASpareHoldsTheOthers(t *testing.T) {
	inSite(t, 5, 0, withASpare, func(s *site) {
		s.refusingLogins()
		s.pass(15 * time.Minute)
		s.hasWorked("n1")
		if why := s.entry("n2").GetWaiting(); why.GetCode() != reasons.DoneNodeNotReady || why.GetArgs()["failed"] == "" {
			t.Fatalf("n2 waits for %v\n%s", why, s.story())
		}
		s.hosts["n1"].unknownHealth, s.work = false, func(string) v1.MaintenanceOutcome { return succeeded }
		s.awaitState(finished)
	})
}

// The operator has aborted the maintenance that broke n1, and runs it again.
func TestUnknownHealthAtTheStartExcusesOnlyItsNode(t *testing.T) {
	inSite(t, 5, 0, withoutASpare, func(s *site) {
		s.hosts["n1"].unknownHealth = true
		s.pass(time.Minute)
		s.refusingLogins()
		s.pass(15 * time.Minute)
		s.hasWorked("n1", "n2")
	})
}

func TestACheckThatPassesNowhereHoldsNothing(t *testing.T) {
	inSite(t, 5, 0, withASpare, func(s *site) {
		for _, h := range s.hosts {
			h.unknownHealth = true
		}
		s.pass(time.Minute)
		s.refusingLogins()
		s.awaitState(finished)
	})
}

func TestAnAcceptedOutageEndsWhileAFinishedNodeHasUnknownHealth(t *testing.T) {
	inSite(t, 2, 0, allNodes, func(s *site) {
		s.startWithOutages()
		s.await("the second drain", func() bool { return s.entry("n2").GetPhase() == maintenance.Draining })
		s.hosts["n1"].unknownHealth = true
		s.pass(time.Minute)
		if s.hasWorked("n1"); s.answering()["imap"] != 2 {
			t.Fatal(s.story())
		}
	})
}
