package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// A node was drained and got a stand-in. Then the drain was cancelled. The stand-in
// stays until the node has served for a while, so the cluster is not settled yet.
func TestAStandInThatWaitsToBeGivenBackIsNotSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := serving(t)
		log.Register("n-3", "imap")
		time.Sleep(time.Second)
		drain(log, "n-2", 0)
		time.Sleep(time.Second)
		log.Move("n-3", v1.Action_ACTION_START, "imap", "n-2 is drained", "imap")
		log.Obey("n-3")
		log.Must(&storev1.Command{Command: &storev1.Command_DrainNode{DrainNode: &storev1.DrainNode{Id: "n-2"}}})
		report := func(since time.Time) {
			t.Helper()
			n := log.Machine.State().Node("n-2")
			log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
				Id: "n-2", Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(),
				Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, ChangeTime: timestamppb.New(since)}},
			}}})
		}
		since := time.Now()
		time.Sleep(time.Second)
		report(since)
		state := log.Machine.State()
		if a := state.Node("n-3").GetAssignments()[0]; !a.GetStandIn() {
			t.Fatalf("n-3 does not stand in: %v", a)
		}
		if s := of(state); s.GetSettled() {
			t.Errorf("settled, with a stand-in to be given back: %v", reasons.Keys(s.GetSentences()))
		}
		time.Sleep(5 * time.Minute)
		log.Move("n-3", v1.Action_ACTION_DRAIN, "imap", "whole again", "imap")
		log.Move("n-3", v1.Action_ACTION_STOP, "imap", "its drain ended", "imap")
		log.Obey("n-3")
		if s := of(log.Machine.State()); !s.GetSettled() {
			t.Errorf("not settled, with nothing left to be given back: %v", reasons.Keys(s.GetSentences()))
		}
	})
}

// Roster adds no slots for a floor. So a stand-in for a floor above the number of slots
// stays, and nothing waits for its end.
func TestAStandInForAFloorAboveTheSlotsIsNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := serving(t)
		time.Sleep(time.Second)
		log.Apply("name: web\npools:\n  - {name: imap, services: [imap], weight: 1, exclude: [n-2]}\nservices:\n  - {name: imap, floor: 2}\n")
		n := log.Machine.State().Node("n-2")
		log.Must(&storev1.Command{Command: &storev1.Command_MoveAssignments{MoveAssignments: &storev1.MoveAssignments{
			TopologyRevision: 2, Nodes: []*storev1.NodeMoves{{
				Basis: &storev1.NodeBasis{Node: "n-2", Generation: n.GetGeneration(), State: n.GetState()},
				Moves: []*v1.Move{{
					Service: "imap", Pool: "imap", Node: "n-2", Action: v1.Action_ACTION_CHANGE_POOL, Cause: v1.Cause_CAUSE_REBALANCE, StandIn: true,
					Reason: reasons.Quote("imap would be under its floor of 2; n-2 has no slot"),
				}},
			}},
		}}})
		log.Obey("n-2")
		time.Sleep(10 * time.Minute)
		state := log.Machine.State()
		if a := state.Node("n-2").GetAssignments()[0]; !a.GetStandIn() {
			t.Fatalf("n-2 does not stand in: %v", a)
		}
		s := of(state)
		if !s.GetSettled() || s.GetState() != degraded {
			t.Errorf("settled: %v, %v: %v", s.GetSettled(), s.GetState(), reasons.Keys(s.GetSentences()))
		}
		reported := strings.Join(reasons.Keys(s.GetSentences()), "\n")
		for _, want := range []string{
			"FLOOR_ABOVE_SLOTS floor=2 pools=imap service=imap slots=1 stand_ins=1",
			"STAND_IN_SERVES age=10m1s node=n-2 pool=imap services=imap",
		} {
			if !strings.Contains(reported, want) {
				t.Errorf("%q is not reported:\n%s", want, reported)
			}
		}
	})
}

// A host that was added after the topology was written serves something without a slot.
// Its agent only observes. So Roster ends nothing there, and does not wait for it.
func TestANodeThatObservesWithoutASlotKeepsNothingFromSettling(t *testing.T) {
	log := serving(t)
	log.Apply(strings.Replace(written, "count: 2", "count: 2, nodes: [n-1, n-2]", 1))
	claims := fixture.Claims("imap")
	claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	log.RegisterAs("n-3", fixture.Instance("n-3"), claims)
	report(log, "n-3", func(r *storev1.ReportNode) {
		r.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}}
	})
	s, want := of(log.Machine.State()), []string{"NODE_OBSERVES nodes=n-3", "NODE_UNPLACED node=n-3 services=imap", "FIX_ADD_TO_POOL node=n-3"}
	if reported := reasons.Keys(s.GetSentences()); !s.GetSettled() || !slices.Equal(reported, want) {
		t.Errorf("settled is %v, with %q", s.GetSettled(), reported)
	}
}

func TestASlotOfAPoolThatIsGoneIsNotAtStake(t *testing.T) {
	log := serving(t)
	log.SetState("n-2", v1.NodeState_NODE_STATE_DOWN)
	log.Apply("name: other\npools:\n  - {name: mail, services: [imap], count: 1, nodes: [n-1]}\n")
	if all := strings.Join(reasons.Keys(of(log.Machine.State()).GetSentences()), "\n"); strings.Contains(all, reasons.SlotAtStake) {
		t.Error(all)
	}
}

// With overlap and restart, the old process serves until the new one does.
func TestAProcessThatHasYetToBeExchangedIsNotSettled(t *testing.T) {
	log := serving(t)
	claims := fixture.Claims("imap")
	claims.Services[0].Daemon, claims.Services[0].ChangeMode = "dovecot", v1.ChangeMode_CHANGE_MODE_OVERLAP
	log.RegisterAs("n-3", fixture.Instance("n-3"), claims)
	for _, action := range []v1.Action{v1.Action_ACTION_START, v1.Action_ACTION_DRAIN} {
		log.Move("n-3", action, "imap", "test", "imap")
		log.Obey("n-3")
	}
	log.Move("n-3", v1.Action_ACTION_STOP, "imap", "test", "imap")
	if of(log.Machine.State()).GetSettled() {
		t.Error("settled before the agent has the set")
	}
	for _, state := range []v1.ServiceState{v1.ServiceState_SERVICE_STATE_DRAINED, v1.ServiceState_SERVICE_STATE_DRAINING, v1.ServiceState_SERVICE_STATE_STOPPED} {
		report(log, "n-3", func(r *storev1.ReportNode) {
			r.Reports = []*v1.ServiceReport{{Service: "imap", State: state}}
		})
		if is := of(log.Machine.State()).GetSettled(); is != (state == v1.ServiceState_SERVICE_STATE_STOPPED) {
			t.Errorf("%s: settled is %t", state, is)
		}
	}
}
