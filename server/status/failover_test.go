package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/integration/rig/fixture"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// advance makes the moves of the leader's loop and the agents' reports, until nothing
// is left to do now.
func advance(t *testing.T, log *fixture.Log) {
	t.Helper()
	for range 20 {
		state := log.Machine.State()
		cluster := planner.Cluster(state, state.Effective(), time.Now())
		target, err := placement.Place(cluster.Placement(cluster.Topology))
		if err != nil {
			t.Fatal(err)
		}
		step := rollout.Next(cluster.Rollout(cluster.Topology, target))
		if len(step.Moves) == 0 {
			return
		}
		wave := &storev1.MoveAssignments{TopologyRevision: state.Topology().GetRevision()}
		for _, m := range step.Moves {
			n := state.Node(m.GetNode())
			if part := slice.Find(wave.GetNodes(), func(p *storev1.NodeMoves) string { return p.GetBasis().GetNode() }, n.GetId()); part != nil {
				part.Moves = append(part.Moves, m)
				continue
			}
			wave.Nodes = append(wave.Nodes, &storev1.NodeMoves{
				Basis: &storev1.NodeBasis{Node: n.GetId(), Generation: n.GetGeneration(), State: n.GetState()}, Moves: []*v1.Move{m},
			})
		}
		log.Must(&storev1.Command{Command: &storev1.Command_MoveAssignments{MoveAssignments: wave}})
		for _, n := range log.Machine.State().Nodes() {
			if n.GetState() == v1.NodeState_NODE_STATE_UP {
				log.Obey(n.GetId())
			}
		}
	}
	t.Fatal("it goes on and on")
}

func TestStatusNamesTheWaitForBalancers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := serving(t)
		log.Register("n-3", "imap")
		log.Obey("n-3")
		log.Must(fsm.Command(&storev1.DrainNode{Id: "n-1", Drained: true}))
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		reports := fixture.Reports(log.Machine.State().Node("n-3"))
		reports[0].ChangeTime = timestamppb.Now()
		log.Must(fsm.Command(&storev1.ReportNode{Id: "n-3", Instance: fixture.Instance("n-3"), ReportedGeneration: log.Machine.State().Node("n-3").GetGeneration(), Reports: reports}))
		for _, waits := range []bool{true, false} {
			time.Sleep(3 * time.Second)
			all := reasons.Keys(of(log.Machine.State()).GetSentences())
			if slices.Contains(all, "BALANCERS_PENDING delay=5s node=n-3 service=imap") != waits {
				t.Errorf("it waits: %v, but status says %v", waits, all)
			}
		}
	})
}

// This is one loss from its beginning to its end, as an operator reads it.
func TestALossIsReportedUntilAllStandInsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := serving(t)
		log.Register("n-3", "imap")
		log.Obey("n-3")
		expect := func(when string, word v1.StatusState, settled bool, says ...string) {
			t.Helper()
			s := of(log.Machine.State())
			all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
			if s.GetState() != word || s.GetSettled() != settled {
				t.Errorf("%s: %v, settled %v\n%s", when, s.GetState(), s.GetSettled(), all)
			}
			for _, want := range says {
				if !strings.Contains(all, want) {
					t.Errorf("%s: nothing says %q:\n%s", when, want, all)
				}
			}
		}
		expect("before", ok, true)
		log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
		expect("just lost", broken, false, "NODE_DOWN nodes=n-1")
		advance(t, log)
		expect("fixed", degraded, false, "STAND_IN_SERVES age=1s missing=n-1 node=n-3 pool=imap services=imap since=2000-01-01T00:00:00Z", "SLOT_AT_STAKE left=5m nodes=n-1 pools=imap until=2000-01-01T00:05:00Z")
		if row := of(log.Machine.State()).GetServices()["imap"]; strings.Join(row.GetStandIns(), " ") != "n-3" || row.GetReady() != 2 {
			t.Errorf("imap: %v", row)
		}
		time.Sleep(5 * time.Minute)
		advance(t, log)
		expect("replaced", degraded, true, "SLOT_GIVEN_AWAY nodes=n-1 pools=imap", "FIX_REMOVE_NODE node=n-1")
		log.SetState("n-1", v1.NodeState_NODE_STATE_UP)
		log.Obey("n-1")
		advance(t, log)
		expect("back", ok, false, "STAND_IN_LEFT_OVER age=5m node=n-1 pool=imap services=imap since=2000-01-01T00:00:00Z (NODE_CAME_BACK failures=1 left=1m node=n-1 until=2000-01-01T00:06:00Z)")
		time.Sleep(2 * time.Minute)
		advance(t, log)
		expect("given back", ok, true)
		if n := log.Machine.State().Node("n-1"); len(n.GetAssignments()) != 0 {
			t.Errorf("n-1 keeps %v", n.GetAssignments())
		}
	})
}

// If repairs need approval, status shows the plan until the operator decides.
func TestARepairThatWaitsForApprovalIsInTheStatus(t *testing.T) {
	log := serving(t)
	log.Register("n-3", "imap")
	log.Apply(written + "policy: {repair: approve}\n")
	log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
	s := of(log.Machine.State())
	if len(s.GetPlans()) != 1 || s.GetSettled() {
		t.Fatalf("plans %v, settled %v", s.GetPlans(), s.GetSettled())
	}
	if all, want := strings.Join(reasons.Keys(s.GetSentences()), "\n"), "FIX_DECIDE_PLAN moves=1 plan="+s.GetPlans()[0].GetId(); !strings.Contains(all, want) {
		t.Errorf("nothing says %q:\n%s", want, all)
	}
}

// If the leader's loop uses other timings than the topology file, status shows those.
func TestStatusUsesTheTimingsOfTheLeadersLoop(t *testing.T) {
	log := serving(t)
	log.Register("n-3", "imap") // it can take the slot
	log.SetState("n-1", v1.NodeState_NODE_STATE_DOWN)
	state := log.Machine.State()
	quick := proto.CloneOf(state.Effective())
	quick.Policy.ReplaceAfter = durationpb.New(15 * time.Second)
	since := state.Node("n-1").GetStateChangeTime().AsTime()
	s := new(Cache).Compute(Input{State: state, Effective: quick, Now: since, Leader: "m-1", AnsweredBy: "m-1"})
	if all, want := strings.Join(reasons.Keys(s.GetSentences()), "\n"), "SLOT_AT_STAKE left=15s"; !strings.Contains(all, want) {
		t.Errorf("nothing says %q:\n%s", want, all)
	}
}

func TestOneLossIsOneSentence(t *testing.T) {
	for name, c := range map[string]struct {
		lost []string
		want string
	}{
		"a node": {[]string{"n-1"}, "NODE_DOWN nodes=n-1 ("},
		"a zone": {[]string{"n-1", "n-2"}, "NODE_DOWN nodes=n-1,n-2 place=zone=a ("},
	} {
		log := fixture.New(t)
		for id, zone := range map[string]string{"n-1": "a", "n-2": "a", "n-3": "b", "n-4": "b"} {
			claims := fixture.Claims("imap")
			claims.Zone = zone
			log.RegisterAs(id, fixture.Instance(id), claims)
		}
		log.Apply("name: t\npools:\n  - {name: imap, services: [imap], all: true}\n")
		advance(t, log)
		for _, id := range c.lost {
			log.SetState(id, v1.NodeState_NODE_STATE_DOWN)
		}
		advance(t, log)
		if reported := reasons.Keys(of(log.Machine.State()).GetSentences()); len(reported) != 1 || !strings.HasPrefix(reported[0], c.want) {
			t.Errorf("%s is lost:\n%s", name, strings.Join(reported, "\n"))
		}
	}
}
