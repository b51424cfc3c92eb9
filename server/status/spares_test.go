package status

import (
	"slices"
	"testing"
	"testing/synctest"

	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const floorOfTwo = "{name: mail, pools: [{name: mailbox, services: [imap], count: 2}], services: [{name: imap, floor: 2}]}"

func (s *site) causes() []string { return slice.Map(s.findings(), causeOf) }

func TestTheNextStepOfABrokenFloorFreesASpare(t *testing.T) {
	for fix, keep := range map[string]func(*site, string){
		reasons.FixUndrainNode:  func(s *site, id string) { s.drain(id) },
		reasons.FixUncordonNode: func(s *site, id string) { s.Must(fsm.Command(&storev1.CordonNode{Id: id, Cordoned: true})) },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "stalwart", floorOfTwo)
			for _, id := range []string{"mail-3", "mail-4", "mail-5"} {
				keep(s, id)
			}
			s.lose("mail-2")
			f := s.findings()[0]
			if f.GetFix().GetCode() != fix || f.GetFix().GetArgs()["node"] != "mail-3" || len(f.GetActions()) != 1 || len(f.GetActions()[0].GetDetails()) != 1 {
				t.Error(f)
			}
		})
	}
}

func TestADrainWithoutAReplacementNamesItsFloorOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := newSite(t, "stalwart", floorOfTwo).drain("mail-3").drain("mail-4").drain("mail-5").drain("mail-1").causes()
		if !slices.Contains(got, reasons.FloorBlocksMove) || slices.Contains(got, reasons.FloorShort) {
			t.Error(got)
		}
	})
}

func TestFloorsThatLackACordonedNodeAreOneFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: mail, pools: [{name: mailbox, services: [imap, jmap], count: 2}], services: [{name: imap, floor: 2}, {name: jmap, floor: 2}]}")
		for _, id := range []string{"mail-3", "mail-4", "mail-5"} {
			s.Must(fsm.Command(&storev1.CordonNode{Id: id, Cordoned: true}))
		}
		s.in.Contacts["m2"] = Contact{Silent: true} // so it is more than planned work
		faults := slice.Filter(s.drain("mail-2").findings(), func(f *v1.Finding) bool { return len(f.GetEffects()) > 0 && causeOf(f) != reasons.MembersSilent })
		if len(faults) != 1 || faults[0].GetFix().GetCode() != reasons.FixUncordonNode {
			t.Error(faults)
		}
	})
}

func TestAStandInThatAFloorNeedsIsNotLeftOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", floorOfTwo)
		s.lose("mail-1")
		advance(t, s.Log)
		s.SetState("mail-1", v1.NodeState_NODE_STATE_UP)
		if got := s.causes(); slices.Contains(got, reasons.StandInLeftOver) {
			t.Error("before the node is ready again:", got)
		}
		s.Obey("mail-1")
		if got := s.causes(); !slices.Contains(got, reasons.StandInLeftOver) {
			t.Error(got)
		}
	})
}

func TestAStandInForAnUnsteadyNodeIsNotLeftOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: mail, pools: [{name: mailbox, services: [imap], count: 2}]}")
		s.reportAgain("mail-1", func(r *storev1.ReportNode) { r.Reports[0].Unsteady = true })
		advance(t, s.Log)
		isLeftOver := func(r *v1.Reason) bool { return r.GetCode() == reasons.StandInLeftOver }
		if len(s.Events("assignment.stand_in")) == 0 || slices.ContainsFunc(s.allReasons(), isLeftOver) {
			t.Error(s.allReasons())
		}
	})
}

func TestASuspectNodeWithAClosedPortIsOneFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", floorOfTwo)
		s.fail("mail-1", false, "its agent is gone")
		s.SetState("mail-1", v1.NodeState_NODE_STATE_SUSPECT)
		if got := s.causes(); got[0] != reasons.DaemonFails || slices.Contains(got, reasons.NodeSuspect) {
			t.Error(got)
		}
	})
}

func TestAFailureSaysWhetherASpareWillTakeItsSlot(t *testing.T) {
	for more, want := range map[string]bool{"count: 2}]": true, "count: 5}]": false, `count: 2}], policy: {repair: "off"}`: false} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "stalwart", "{name: mail, pools: [{name: mailbox, services: [imap], "+more+"}")
			s.fail("mail-2", true, "no login")
			failure := slice.Find(s.status().GetSentences(), (*v1.Reason).GetCode, reasons.ServiceCheckFails)
			if _, replaceable := failure.GetArgs()["replaceable"]; failure == nil || replaceable != want {
				t.Errorf("%s: %v", more, failure)
			}
		})
	}
}
