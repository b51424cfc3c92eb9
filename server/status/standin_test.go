package status

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

var noon = time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)

func minutes(n int) *timestamppb.Timestamp {
	return timestamppb.New(noon.Add(time.Duration(n) * time.Minute))
}

// handMade returns a node with services of one pool. The node reports all of them.
func handMade(id, pool string, isStandIn bool, services ...string) *v1.Node {
	n := &v1.Node{Id: id, State: v1.NodeState_NODE_STATE_UP, StateChangeTime: minutes(-60)}
	for _, s := range services {
		n.Assignments = append(n.Assignments, &v1.Assignment{
			Service: s, Node: id, Pool: pool, Wanted: v1.Wanted_WANTED_SERVING, StandIn: isStandIn, ChangeTime: minutes(2), Reason: reasons.Quote("its node is the nearest"),
		})
		n.Reports = append(n.Reports, &v1.ServiceReport{Service: s, State: v1.ServiceState_SERVICE_STATE_SERVING})
	}
	return n
}

func down(n *v1.Node) *v1.Node {
	n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, minutes(0)
	return n
}

func reports(n *v1.Node, state v1.ServiceState) *v1.Node {
	for _, r := range n.Reports {
		r.State, r.ChangeTime = state, minutes(1)
	}
	return n
}

func TestAStandInNamesTheNodesThatItReplaces(t *testing.T) {
	policy := &v1.Policy{DownAfter: durationpb.New(10 * time.Second), ReplaceAfter: durationpb.New(5 * time.Minute)}
	standIns := map[string]map[string]string{"node-7": {"webdav": "web", "jmap": "web"}}
	standingIn := func(services ...string) *v1.Node { return handMade("node-7", "web", true, services...) }
	for _, c := range []struct {
		name     string
		nodes    []*v1.Node
		standIns map[string]map[string]string
		want     string
	}{
		{"a loss", []*v1.Node{down(handMade("node-5", "web", false, "webdav")), standingIn("webdav")}, standIns, "STAND_IN_SERVES age=8m missing=node-5 node=node-7 pool=web services=webdav since=2026-05-04T12:02:00Z"},
		{"of two services", []*v1.Node{down(handMade("node-5", "web", false, "jmap", "webdav")), standingIn("jmap", "webdav")}, standIns, "STAND_IN_SERVES age=8m missing=node-5 node=node-7 pool=web services=jmap,webdav since=2026-05-04T12:02:00Z"},
		{"of two nodes", []*v1.Node{down(handMade("node-5", "web", false, "webdav")), down(handMade("node-6", "web", false, "webdav")), standingIn("webdav")}, standIns, "STAND_IN_SERVES age=8m missing=node-5,node-6 node=node-7 pool=web services=webdav since=2026-05-04T12:02:00Z"},
		{
			"a service that fails", []*v1.Node{reports(handMade("node-5", "web", false, "webdav"), v1.ServiceState_SERVICE_STATE_FAILING), standingIn("webdav")}, standIns,
			"STAND_IN_SERVES age=8m missing=node-5 node=node-7 pool=web services=webdav since=2026-05-04T12:02:00Z",
		},
		{"not ready yet", []*v1.Node{down(handMade("node-5", "web", false, "webdav")), reports(standingIn("webdav"), v1.ServiceState_SERVICE_STATE_STARTING)}, standIns, "STAND_IN_SERVES age=8m missing=node-5 node=node-7 pool=web services=webdav since=2026-05-04T12:02:00Z starting=true"},
		{"a pool that is short", []*v1.Node{standingIn("webdav")}, standIns, "STAND_IN_SERVES age=8m node=node-7 pool=web services=webdav since=2026-05-04T12:02:00Z (QUOTED text=its node is the nearest)"},
		{"to be given back", []*v1.Node{handMade("node-5", "web", false, "webdav"), standingIn("webdav")}, nil, "STAND_IN_LEFT_OVER age=8m node=node-7 pool=web services=webdav since=2026-05-04T12:02:00Z"},
		{"what was found after a restore", []*v1.Node{handMade("node-7", "", true, "imap")}, nil, "STAND_IN_SERVES age=8m node=node-7 services=imap since=2026-05-04T12:02:00Z (QUOTED text=its node is the nearest)"},
		{"nothing is lost", []*v1.Node{handMade("node-5", "web", false, "webdav")}, nil, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := &sources{s: &v1.Status{}, in: Input{Now: noon.Add(10 * time.Minute)}, f: facts{now: noon.Add(10 * time.Minute), nodes: c.nodes, standIns: c.standIns, policy: policy}}
			w.f.short = map[string]bool{"web": strings.HasPrefix(c.name, "a pool that is short")}
			sentences := problems.Link(w.standInProblems()).Sentences()
			if got := strings.Join(reasons.Keys(sentences), "\n"); got != c.want {
				t.Errorf("got\n%s\nnot\n%s", got, c.want)
			}
		})
	}
}

func TestALossThatIsMadeUpForDegradesUntilItIsOnlyToBeGivenBack(t *testing.T) {
	n := handMade("node-7", "web", true, "webdav")
	for _, c := range []struct {
		lost *v1.Node
		want bool
	}{{down(handMade("node-5", "web", false, "webdav")), true}, {handMade("node-5", "web", false, "webdav"), false}} {
		f := facts{now: noon, nodes: []*v1.Node{n, c.lost}, standIns: map[string]map[string]string{"node-7": {"webdav": "web"}}}
		if f.standsIn(n) != c.want {
			t.Errorf("with node-5 %v: makes up for a loss: %v", c.lost.GetState(), !c.want)
		}
	}
}

func TestAStandInForAFlappingNodeShowsItsEnd(t *testing.T) {
	back := handMade("node-5", "web", false, "webdav")
	policy := &v1.Policy{ReturnAfter: durationpb.New(time.Minute)}
	for flaps, want := range map[uint32]string{
		1: "NODE_CAME_BACK failures=1 left=30s node=node-5 until=2026-05-04T12:04:00Z",
		3: "NODE_CAME_BACK failures=3 left=3m30s node=node-5 until=2026-05-04T12:07:00Z",
		9: "NODE_CAME_BACK failures=9 left=59m30s node=node-5 until=2026-05-04T13:03:00Z",
	} {
		back.ReturnTime, back.Flaps = minutes(3), flaps
		now := minutes(3).AsTime().Add(30 * time.Second)
		substitute := handMade("node-7", "web", true, "webdav")
		w := &sources{in: Input{Now: now}, f: facts{now: now, nodes: []*v1.Node{back, substitute}, policy: policy}}
		if got := reasons.Key(w.keptFor(standIn{node: substitute, pool: "web"})); got != want {
			t.Errorf("%d times: %q, not %q", flaps, got, want)
		}
	}
}

func TestARowTellsSlotsFromStandIns(t *testing.T) {
	n := handMade("node-7", "imap", false, "imap")
	n.Assignments = append(n.Assignments, handMade("node-7", "web", true, "webdav").Assignments...)
	row := nodeRows([]*v1.Node{n}, nil, time.Time{})[0]
	if strings.Join(row.GetServices(), " ") != "imap webdav" || strings.Join(row.GetStandIns(), " ") != "webdav" || strings.Join(row.GetPools(), " ") != "imap" {
		t.Errorf("%v", row)
	}
}

func TestPlansAskForApprovalWithTheExactCommand(t *testing.T) {
	move := &v1.Plan{Waves: []*v1.Wave{{Moves: []*v1.Move{{Service: "imap"}}}}}
	for state, want := range map[v1.PlanState]string{
		v1.PlanState_PLAN_STATE_PENDING:  "FIX_DECIDE_PLAN moves=1 plan=ab12 policy=repair",
		v1.PlanState_PLAN_STATE_OFF:      "FIX_SHOW_PLAN moves=1 plan=ab12 policy=repair",
		v1.PlanState_PLAN_STATE_APPROVED: "",
		v1.PlanState_PLAN_STATE_REJECTED: "",
	} {
		w := &sources{s: &v1.Status{
			Topology: &v1.StatusTopology{}, Plans: []*v1.ProposedPlan{{Id: "ab12", Cause: v1.Cause_CAUSE_REPAIR, State: state, Plan: move}},
		}}
		sentences := problems.Link(w.plans()).Sentences()
		if got := strings.Join(reasons.Keys(sentences), "\n"); got != want {
			t.Errorf("%v: got\n%s\nnot\n%s", state, got, want)
		}
	}
}

func TestABackoffIsReportedUntilItEnds(t *testing.T) {
	n := handMade("node-3", "imap", false)
	n.Backoffs = []*v1.Backoff{{Service: "imap", Failures: 2, LastFailureTime: minutes(0), Reason: reasons.Quote("no greeting")}}
	for after, want := range map[int]string{
		4: "SERVICE_IN_BACKOFF failures=2 left=1m node=node-3 service=imap until=2026-05-04T12:05:00Z (QUOTED text=no greeting)",
		5: "",
	} {
		w := &sources{s: &v1.Status{}, in: Input{Now: minutes(after).AsTime()}, f: facts{nodes: []*v1.Node{n}}}
		sentences := slice.Map(w.backoffs(), func(p *problem) *v1.Reason { return p.Cause })
		if got := strings.Join(reasons.Keys(sentences), "\n"); got != want {
			t.Errorf("after %d minutes: got\n%s\nnot\n%s", after, got, want)
		}
	}
}

// After a rollout that moved the node to another pool was aborted, nobody waits for the end of
// the backoff.
func TestABackoffIsNotReportedWhereTheServiceIsNotWanted(t *testing.T) {
	n := handMade("node-3", "mailbox", false, "imap")
	n.Backoffs = []*v1.Backoff{{Service: "webdav", Failures: 1, LastFailureTime: minutes(0)}}
	for _, c := range []struct {
		mailbox []string
		want    int
	}{{[]string{"imap", "webdav"}, 1}, {[]string{"imap"}, 0}} {
		w := &sources{in: Input{Now: minutes(1).AsTime()}, f: facts{nodes: []*v1.Node{n}, pools: map[string][]string{"mailbox": c.mailbox}}}
		if got := len(w.f.backoffs(w.in.Now)); got != c.want {
			t.Errorf("the pool has %q: %d backoffs are reported, want %d", c.mailbox, got, c.want)
		}
	}
}

func TestADurationOmitsZeroParts(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "1s", 59 * time.Second: "59s", time.Minute: "1m", 90 * time.Second: "1m30s", time.Hour: "1h", 90 * time.Minute: "1h30m",
		time.Hour + 5*time.Second: "1h5s", 10 * time.Minute: "10m", 20 * time.Hour: "20h", 1499 * time.Millisecond: "1s",
	} {
		if got := duration.Seconds(d); got != want {
			t.Errorf("%s is %q, not %q", d, got, want)
		}
	}
}

func TestANodeIsNotRecommendedForHandingOverWhereThatWouldStopWhatItServes(t *testing.T) {
	n := handMade("node-3", "imap", false, "imap")
	n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	for _, c := range []struct {
		held []rollout.Held
		want string
	}{
		{nil, "FIX_ACTIVATE_NODE node=node-3"},
		{
			[]rollout.Held{{Move: &v1.Move{Action: v1.Action_ACTION_DRAIN, Service: "imap", Node: "node-3"}, Why: reasons.Quote("it observes")}},
			"FIX_ADD_TO_POOL node=node-3",
		},
	} {
		w := &sources{s: &v1.Status{Topology: &v1.StatusTopology{}}, f: facts{now: noon, nodes: []*v1.Node{n}, held: c.held}}
		sentences := present(slice.Map(w.unusedNodes(), func(p *problem) *v1.Reason { return p.Advice })...)
		if got := strings.Join(reasons.Keys(sentences), "\n"); got != c.want {
			t.Errorf("got\n%s\nnot\n%s", got, c.want)
		}
	}
}

func TestAStandInSaysWhyItIsNeededNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: x, pools: [{name: a, services: [imap], count: 3}, {name: b, services: [jmap], count: 2}], services: [{name: imap, floor: 2}]}")
		drain(s.Log, "mail-1", 0)
		drain(s.Log, "mail-2", 0)
		advance(t, s.Log) // the floor needs a stand-in
		s.Must(fsm.Command(&storev1.DrainNode{Id: "mail-1"}))
		advance(t, s.Log)
		if why := slice.Find(s.status().GetSentences(), (*v1.Reason).GetCode, reasons.StandInServes).GetDetails()[0]; why.GetCode() != reasons.StandInStays {
			t.Errorf("when the floor no longer needs it: %v", why)
		}
		time.Sleep(time.Hour)
		s.Must(fsm.Command(&storev1.DrainNode{Id: "mail-2"}))
		s.Move("mail-2", v1.Action_ACTION_START, "a", "test", "imap")
		state := s.Machine.State()
		target, err := placement.Place(planner.Cluster(state, state.Effective(), time.Now()).Placement(state.Effective()))
		if err != nil {
			t.Fatal(err)
		}
		if waits := target.StandIns[0].GetReason().GetDetails()[0]; reasons.Key(waits) != "SERVICE_NOT_READY node=mail-2 service=imap starting=true" {
			t.Errorf("while the last node starts: %v", waits)
		}
	})
}
