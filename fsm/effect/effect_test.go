package effect

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

const (
	serving  = v1.ServiceState_SERVICE_STATE_SERVING
	failing  = v1.ServiceState_SERVICE_STATE_FAILING
	starting = v1.ServiceState_SERVICE_STATE_STARTING
)

// placing returns a topology with one pool, and the same drain time for all services.
func placing(drain time.Duration, services ...string) *v1.Topology {
	top := &v1.Topology{Pools: []*v1.Pool{{Name: "all", Services: services}}}
	for _, s := range services {
		top.Services = append(top.Services, &v1.Service{Name: s, DrainTimeout: durationpb.New(drain)})
	}
	return topology.Effective(top)
}

// nodeWith returns a node that has served some services for an hour, under revision 1.
func nodeWith(services ...string) *v1.Node {
	n := &v1.Node{Id: "n-1", State: v1.NodeState_NODE_STATE_UP, Generation: 4, ReportedGeneration: 4}
	for _, s := range services {
		since := timestamppb.New(noon.Add(-time.Hour))
		n.Assignments = append(n.Assignments, &v1.Assignment{Service: s, Node: "n-1", Pool: "all", Wanted: v1.Wanted_WANTED_SERVING, ChangeTime: since, Revision: 1})
		n.Reports = append(n.Reports, &v1.ServiceReport{Service: s, State: serving, ChangeTime: since})
	}
	return n
}

func do(n *v1.Node, at At, action v1.Action, service string) *v1.Node {
	after, _ := Moves(n, []*v1.Move{{Node: n.GetId(), Service: service, Pool: "all", Action: action}}, at)
	return after
}

func drainOfService(n *v1.Node, service string) time.Duration {
	return node.Assignment(n, service).GetDrainTimeout().AsDuration()
}

// The topology in force may not have the service any more, while sessions are open.
func TestARemovedServiceDrainsAsLongAsTheTopologyThatWantedItSays(t *testing.T) {
	first := placing(7*time.Minute, "imap", "jmap")
	kept := func(revision uint64) *v1.Topology { return map[uint64]*v1.Topology{1: first}[revision] }
	at := At{Now: noon, Revision: 2, Topology: placing(time.Minute, "imap"), Kept: kept}
	if got := drainOfService(do(nodeWith("imap", "jmap"), at, v1.Action_ACTION_DRAIN, "jmap"), "jmap"); got != 7*time.Minute {
		t.Errorf("it drains for %s", got)
	}
	if got := drainOfService(do(nodeWith("imap", "jmap"), at, v1.Action_ACTION_DRAIN, "imap"), "imap"); got != time.Minute {
		t.Errorf("what is still placed drains for %s", got)
	}
	// The node lost its slot while it was down. The drain time must stay the same.
	n, _ := Moves(nodeWith("jmap"), []*v1.Move{{Service: "jmap", Action: v1.Action_ACTION_CHANGE_POOL, StandIn: true}}, at)
	if got := drainOfService(do(n, at, v1.Action_ACTION_DRAIN, "jmap"), "jmap"); got != 7*time.Minute {
		t.Errorf("without its slot it drains for %s", got)
	}
	at.Kept = nil
	usual := topology.Effective(&v1.Topology{Pools: []*v1.Pool{{Services: []string{"jmap"}}}}).GetServices()[0].GetDrainTimeout().AsDuration()
	if got := drainOfService(do(nodeWith("jmap"), at, v1.Action_ACTION_DRAIN, "jmap"), "jmap"); got != usual || got == 0 {
		t.Errorf("where no topology says it, it drains for %s, by default for %s", got, usual)
	}
}

func TestADrainTakesNoLongerThanTheOperatorGivesTheNode(t *testing.T) {
	at := At{Now: noon, Topology: placing(time.Minute, "imap")}
	at.Topology.Policy = &v1.Policy{DrainDelay: durationpb.New(5 * time.Second)}
	for left, want := range map[time.Duration]struct{ delay, sessions time.Duration }{
		0:                {5 * time.Second, time.Minute},
		time.Hour:        {5 * time.Second, time.Minute},
		20 * time.Second: {5 * time.Second, 15 * time.Second},
		2 * time.Second:  {2 * time.Second, 0},
		-time.Second:     {},
	} {
		n := nodeWith("imap")
		n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}}
		if left != 0 {
			n.Settings.Drain.DeadlineTime = timestamppb.New(noon.Add(left))
		}
		after := do(n, at, v1.Action_ACTION_DRAIN, "imap")
		a := node.Assignment(after, "imap")
		if delay, sessions := a.GetDrainDelay().AsDuration(), a.GetDrainTimeout().AsDuration(); delay != want.delay || sessions != want.sessions {
			t.Errorf("with %s left it drains for %s after %s", left, sessions, delay)
		}
		if got := DrainEnds(after, a); !got.Equal(noon.Add(want.delay + want.sessions)) {
			t.Errorf("with %s left it ends at %s", left, got)
		}
	}
}

func TestADrainThatBeginsAfterItsDeadlineStillTellsClientsFirst(t *testing.T) {
	for _, c := range []struct {
		rules        schema.Number
		given, delay time.Duration
	}{
		{schema.Third, time.Minute, 5 * time.Second},
		{schema.Third, 2 * time.Second, 2 * time.Second},
		{schema.Second, time.Minute, 0},
	} {
		at := At{Schema: c.rules, Now: noon.Add(time.Hour), Topology: placing(time.Minute, "imap")}
		at.Topology.Policy = &v1.Policy{DrainDelay: durationpb.New(5 * time.Second)}
		n := nodeWith("imap")
		n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{CreateTime: timestamppb.New(noon), DeadlineTime: timestamppb.New(noon.Add(c.given))}}
		after := do(n, at, v1.Action_ACTION_DRAIN, "imap")
		a := node.Assignment(after, "imap")
		if a.GetDrainDelay().AsDuration() != c.delay || a.GetDrainTimeout().AsDuration() != 0 || !DrainEnds(after, a).Equal(at.Now.Add(c.delay)) {
			t.Errorf("%+v: %v, ends at %s", c, a, DrainEnds(after, a))
		}
	}
}

func TestWhatRestartsIsNotReadyUntilItIsReportedAgain(t *testing.T) {
	n := nodeWith("imap")
	for _, s := range []string{"imap", "jmap"} {
		n.Claims = &v1.NodeClaims{Services: append(n.GetClaims().GetServices(), &v1.ServiceClaim{Name: s, ChangeMode: v1.ChangeMode_CHANGE_MODE_RESTART, Daemon: "store", Storage: node.Local})}
	}
	before := proto.CloneOf(n)
	after := do(n, At{Now: noon, Topology: placing(0, "imap", "jmap")}, v1.Action_ACTION_START, "jmap")
	if !proto.Equal(n, before) {
		t.Fatal("the record before was changed")
	}
	if after.GetGeneration() != 5 || node.CountsForFloor(after, "imap") || !node.Assignment(after, "imap").GetRestartTime().AsTime().Equal(noon) {
		t.Errorf("after a start in its group: %v", after)
	}
	Follow(n, after, noon)
	if !node.Assignment(after, "imap").GetUnreadyTime().AsTime().Equal(noon) {
		t.Errorf("nobody knows since when it is not ready: %v", after)
	}
	again := node.Copy(after)
	again.Reports = health.WithReport(again.GetReports(), &v1.ServiceReport{Service: "imap", State: serving})
	Follow(after, again, noon.Add(time.Second))
	if node.Assignment(again, "imap").GetUnreadyTime() != nil || len(again.GetLocalData()) != 1 {
		t.Errorf("it is ready again: %v", again)
	}
}

func TestAFailureIsKeptWhereTheServiceIsTakenAwayForIt(t *testing.T) {
	at := At{Now: noon, Topology: placing(0, "imap")}
	for state, failures := range map[v1.ServiceState]uint32{serving: 0, failing: 1, starting: 1} {
		n := nodeWith("imap")
		n.Reports[0].State = state
		after := do(n, at, v1.Action_ACTION_STOP, "imap")
		if len(after.GetAssignments()) != 0 || len(after.GetBackoffs()) != int(failures) {
			t.Errorf("it was %v: %v", state, after)
		}
		if failures == 0 {
			continue
		}
		again := do(do(after, at, v1.Action_ACTION_START, "imap"), At{Now: noon.Add(time.Hour), Topology: at.Topology}, v1.Action_ACTION_STOP, "imap")
		if again.GetBackoffs()[0].GetFailures() != 2 {
			t.Errorf("it failed twice: %v", again.GetBackoffs())
		}
		Ready(again, "imap", true, noon)
		if len(again.GetBackoffs()) != 0 {
			t.Errorf("it is ready, and the failure is kept: %v", again.GetBackoffs())
		}
	}
}

func TestWhatChangesNothingGivesTheSameRecord(t *testing.T) {
	n, at := nodeWith("imap"), At{Now: noon, Revision: 2, Topology: placing(0, "imap")}
	for _, action := range []v1.Action{v1.Action_ACTION_START, v1.Action_ACTION_CHANGE_POOL, v1.Action_ACTION_UNDRAIN} {
		if after, moved := Moves(n, []*v1.Move{{Node: "n-1", Service: "imap", Pool: "all", Action: action}}, at); after != n || moved != nil {
			t.Errorf("%v: %v", action, moved)
		}
	}
	drained := do(n, at, v1.Action_ACTION_DRAIN, "imap")
	if after := do(drained, at, v1.Action_ACTION_DRAIN, "imap"); after != drained {
		t.Error("a second drain changes the first")
	}
	if back := node.Assignment(do(drained, at, v1.Action_ACTION_UNDRAIN, "imap"), "imap"); back.GetDrainTimeout() != nil || !serves(back) || back.GetPool() != "all" {
		t.Errorf("called off: %v", back)
	}
}

func TestFailuresAreSortedAndBounded(t *testing.T) {
	var backoffs []*v1.Backoff
	for i := range 3 * maxBackoffs {
		backoffs = withFailure(backoffs, &v1.Backoff{Service: string(rune('a'+i%26)) + string(rune('a'+i/26)), LastFailureTime: timestamppb.New(noon.Add(time.Duration(i)))})
	}
	for i := 1; i < len(backoffs); i++ {
		if backoffs[i-1].GetService() >= backoffs[i].GetService() {
			t.Fatal("they are not sorted")
		}
	}
	if len(backoffs) != maxBackoffs {
		t.Errorf("%d are kept", len(backoffs))
	}
}
