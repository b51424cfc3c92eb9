package leader

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func (s *site) reportStall(id string, stall *v1.MailStall) {
	h, n := s.hosts[id], s.Machine.State().Node(id)
	h.daemons = []*v1.DaemonReport{{Name: "postfix", Flow: &v1.MailFlow{Stall: stall}}}
	s.Must(fsm.Command(&storev1.ReportNode{
		Id: id, Instance: n.GetInstance(), ReportedGeneration: h.generation, Reports: h.reports(), Daemons: h.daemons,
	}))
}

// startCommands starts a maintenance whose work calls a function.
func (s *site) startCommands(work func(*host)) {
	s.leader = ""
	s.work = func(id string) v1.MaintenanceOutcome {
		work(s.hosts[id])
		return succeeded
	}
	s.start(settingsOf(maintenance.Command, 1))
}

func TestNewEvidenceFailsTheBakeAndOldEvidenceDoesNot(t *testing.T) {
	inSite(t, 3, 0, withoutASpare, func(s *site) {
		s.reportStall("n1", &v1.MailStall{})
		s.pass(time.Second)
		s.startCommands(func(h *host) { s.reportStall(h.id, &v1.MailStall{}) })
		s.stopsAt("n2", reasons.BakeFailed)
		s.hasWorked("n1", "n2")
	})
}

func TestNewEvidenceAfterTheBakeHoldsOnlyWorkingNodes(t *testing.T) {
	inSite(t, 3, 0, withoutASpare, func(s *site) {
		s.startCommands(func(*host) {})
		s.await("n2 drains", func() bool { return s.drained("n2") })
		s.reportStall("n1", &v1.MailStall{})
		s.pass(time.Minute)
		s.hasWorked("n1")
		if why := s.entry("n2").GetWaiting(); why.GetCode() != reasons.EvidenceHolds || s.drained("n2") {
			t.Fatalf("n2 is drained: %v, and waits for %v", s.drained("n2"), why)
		}

		s.reportStall("n3", &v1.MailStall{})
		s.await("the work reaches a faulty node", func() bool { return len(s.worked) > 1 })
		s.hasWorked("n1", "n3")

		s.reportStall("n3", nil)
		s.Must(fsm.Command(&storev1.CordonNode{Id: "n1", Cordoned: true}))
		s.awaitState(finished)
	})
}

// verify reports a round in which IMAP passes on all nodes that have it.
func (s *site) verify() {
	round := &v1.VerifyRound{StartTime: timestamppb.Now()}
	for _, n := range s.Machine.State().Nodes() {
		if node.CountsForFloor(n, "imap") {
			round.Results = append(round.Results, &v1.VerifyResult{Node: n.GetId(), Service: "imap", Outcome: v1.VerifyOutcome_VERIFY_OUTCOME_PASSED})
		}
	}
	s.Must(fsm.Command(&storev1.ReportVerifier{Name: "office", Round: round, Interval: durationpb.New(time.Minute)}))
}

// awaitsVerifier checks that a node still waits for the verifier after a while.
func (s *site) awaitsVerifier(id string) {
	s.t.Helper()
	s.pass(2 * time.Minute)
	if e := s.entry(id); e.GetWaiting().GetCode() != reasons.VerifyAwaited {
		s.t.Fatalf("%s does not wait for the verifier: %v", id, s.m())
	}
}

func TestTheBakeWaitsForAVerifierUntilItIsForgotten(t *testing.T) {
	inSite(t, 3, 0, withoutASpare, func(s *site) {
		s.verify()
		s.startCommands(func(*host) {})
		s.awaitsVerifier("n1")
		s.hasWorked("n1")

		s.verify()
		s.awaitsVerifier("n2")
		s.hasWorked("n1", "n2")

		s.Must(fsm.Command(&storev1.ForgetVerifier{Name: "office"}))
		s.awaitState(finished)
	})
}

func TestTheNextNodeWaitsForAVerifierIfTheLastOneBakedAsASpare(t *testing.T) {
	inSiteWithSchema(t, withoutSlotsBack, 2, 0, withoutASpare, func(s *site) {
		s.verify()
		s.Apply("name: t\npools: [{name: mail, services: [imap], count: 1}]\n")
		s.pass(time.Minute)
		s.startCommands(func(*host) {})
		s.awaitsVerifier("n2")
		s.hasWorked("n1")

		s.verify()
		s.await("the work goes on", func() bool { return len(s.worked) == 2 })
	})
}
