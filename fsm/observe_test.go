package fsm

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func observing(services ...string) *v1.NodeClaims {
	c := claims(services...)
	c.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	return c
}

// withObserver returns a machine with a node whose agent is in observe mode and
// reports the given services as serving.
func withObserver(t *testing.T, services ...string) *testMachine {
	b := initialised(t)
	b.register("node-1", observing("imap", "jmap", "webdav"))
	b.mustDo(b.reports("node-1", serving, services...))
	return b
}

func TestWhatAnObservingAgentReportsIsItsSet(t *testing.T) {
	b := withObserver(t, "jmap", "imap")
	n := b.m.State().Node("node-1")
	if !node.Observes(n) || len(n.GetAssignments()) != 2 {
		t.Fatalf("node: %v", n)
	}
	for _, a := range n.GetAssignments() {
		if a.GetPool() != "imap-jmap" || a.GetWanted() != v1.Wanted_WANTED_SERVING || a.GetReason().GetCode() != reasons.ServedAlready || a.GetStandIn() || a.GetNode() != "node-1" {
			t.Errorf("assignment: %v", a)
		}
		if !node.CountsForFloor(n, a.GetService()) {
			t.Errorf("%s does not count", a.GetService())
		}
	}
	b.wantEvent(EventAssignmentStart, func(e *v1.Event) bool { return e.GetService() == "imap" && e.GetPool() == "imap-jmap" })
	generation := n.GetGeneration()
	if r := b.mustDo(&storev1.ReportNode{Id: "node-1", Instance: n.GetInstance(), ReportedGeneration: n.GetReportedGeneration(), Reports: n.GetReports()}); r.GetChanged() {
		t.Fatal("the same report again changed something")
	}
	if got := b.m.State().Node("node-1").GetGeneration(); got != generation {
		t.Fatalf("generation %d, was %d", got, generation)
	}

	// The agent does not hold the newest set yet. That does not matter, because
	// it never restarts a service.
	late := b.reports("node-1", serving, "imap", "jmap", "webdav")
	late.ReportedGeneration = n.GetReportedGeneration()
	b.mustDo(late)
	if n := b.m.State().Node("node-1"); !node.CountsForFloor(n, "webdav") || node.Assignment(n, "imap").GetPool() != "imap-jmap-webdav" {
		t.Fatalf("node: %v", n)
	}
}

func TestWhatAnObservingAgentNoLongerReportsLeavesItsSet(t *testing.T) {
	b := withObserver(t, "imap", "jmap", "webdav")
	report := b.reports("node-1", serving, "imap")
	report.Reports = append(report.Reports,
		&v1.ServiceReport{Service: "jmap", State: v1.ServiceState_SERVICE_STATE_STOPPED},
		&v1.ServiceReport{Service: "webdav", State: failing})
	b.mustDo(report)
	n := b.m.State().Node("node-1")
	if node.Assignment(n, "jmap") != nil || node.Assignment(n, "imap") == nil {
		t.Fatalf("set: %v", n.GetAssignments())
	}
	// A service that fails stays assigned, but is not ready.
	if node.Assignment(n, "webdav") == nil || node.CountsForFloor(n, "webdav") || node.Assignment(n, "webdav").GetPool() != "imap-webdav" {
		t.Fatalf("webdav: %v", node.Assignment(n, "webdav"))
	}
	b.mustDo(b.reports("node-1", serving))
	if n := b.m.State().Node("node-1"); len(n.GetAssignments()) != 0 || len(b.m.State().ready) != 0 {
		t.Fatalf("set: %v", n.GetAssignments())
	}
	b.wantEvent(EventAssignmentStop, func(e *v1.Event) bool { return e.GetService() == "jmap" })
}

func TestNothingIsMovedOnANodeThatObserves(t *testing.T) {
	b := withObserver(t, "imap", "jmap")
	b.topology(withFloor(unified("imap", "jmap", "webdav"), "imap", 0))
	for name, m := range map[string]*v1.Move{
		"start": start("node-1", "webdav"), "drain": drain("node-1", "imap"), "stop": stop("node-1", "jmap"),
		"loss of a slot": {Node: "node-1", Service: "imap", Pool: "all", Action: v1.Action_ACTION_CHANGE_POOL, StandIn: true},
	} {
		t.Log(name)
		if r := b.part(b.wave(m), reasons.NodeObserves); r.GetChanged() {
			t.Errorf("%s was done: %v", name, r)
		}
	}
}

func TestANodeThatObservesLeavesOnlyThePoolThatMembersHaveNamed(t *testing.T) {
	b := withObserver(t, "imap", "jmap")
	b.topology(unified("imap", "jmap", "webdav"))
	change := &v1.Move{Node: "node-1", Service: "imap", Pool: "all", Action: v1.Action_ACTION_CHANGE_POOL}
	if b.mustDo(b.wave(change)); node.Assignment(b.m.State().Node("node-1"), "imap").GetPool() != "all" {
		t.Error("it has no slot in the topology's pool")
	}
	b.part(b.wave(change), reasons.NodeObserves)
}

func TestActivationChangesWhatTheAgentMayDoAndNotItsSet(t *testing.T) {
	b := withObserver(t, "imap")
	before := b.m.State().Node("node-1")
	b.refuse(reasons.NoNode, &storev1.ActivateNode{Id: "node-9"})
	b.refuse(reasons.StaleGeneration, &storev1.ActivateNode{Id: "node-1", ExpectedGeneration: proto.Uint64(99)})
	if r := b.mustDo(&storev1.ActivateNode{Id: "node-1", Observe: true}); r.GetChanged() {
		t.Fatal("it observed already")
	}
	b.mustDo(&storev1.ActivateNode{Id: "node-1"})
	after := b.m.State().Node("node-1")
	if node.Observes(after) || after.GetMode() != v1.AgentMode_AGENT_MODE_ACT || !after.GetSettings().GetActivated() || after.GetGeneration() <= before.GetGeneration() {
		t.Fatalf("node: %v", after)
	}
	if len(after.GetAssignments()) != 1 || !proto.Equal(after.GetAssignments()[0], before.GetAssignments()[0]) || !node.CountsForFloor(after, "imap") {
		t.Fatalf("its set: %v", after.GetAssignments())
	}
	b.wantEvent(EventNodeActivated, nil)
	// The agent now acts on its set. Services that it serves outside the set do
	// not change the set.
	b.mustDo(b.reports("node-1", serving, "imap", "jmap"))
	if len(b.m.State().Node("node-1").GetAssignments()) != 1 {
		t.Fatal("what an acting agent reports changed its set")
	}
	b.mustDo(&storev1.ActivateNode{Id: "node-1", Observe: true})
	if !node.Observes(b.m.State().Node("node-1")) {
		t.Fatal("it was not taken back")
	}
	b.wantEvent(EventNodeObserving, nil)
	b.register("node-2", claims("imap"))
	b.refuse(reasons.Acts, &storev1.ActivateNode{Id: "node-2", Observe: true})
	if r := b.mustDo(&storev1.ActivateNode{Id: "node-2"}); r.GetChanged() {
		t.Fatal("it acted already")
	}
}

func TestAnAgentThatComesBackObservingIsOrderedAfterWhatItActedOn(t *testing.T) {
	b := served(t, claims("imap", "jmap"), "imap")
	b.mustDo(b.wave(drain("node-1", "imap")))
	generation := b.m.State().Node("node-1").GetGeneration()
	b.register("node-1", observing("imap", "jmap"))
	n := b.m.State().Node("node-1")
	if !node.Observes(n) || n.GetGeneration() <= generation {
		t.Fatalf("node: %v", n)
	}
	// imap was draining, but its host continues to serve it. So its assignment
	// returns to serving.
	b.mustDo(b.reports("node-1", serving, "imap"))
	if a := node.Assignment(b.m.State().Node("node-1"), "imap"); a.GetWanted() != v1.Wanted_WANTED_SERVING || a.GetPool() != "all" {
		t.Fatalf("assignment: %v", a)
	}
	b.refuse(reasons.Invalid, &storev1.RegisterNode{Id: "node-1", Instance: instance("node-1"), Claims: &v1.NodeClaims{Mode: 9}})
}

// The host's configuration has priority. A service with never_stop is neither
// drained nor stopped, and it is not restarted together with other services of
// its daemon.
func TestWhatAHostNeverStopsIsNotStopped(t *testing.T) {
	for name, c := range map[string]*v1.NodeClaims{"alone": claims("imap", "jmap"), "in a group": grouped("imap", "jmap")} {
		b := initialised(t)
		b.topology(withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0))
		c.Services[0].NeverStop = true
		b.register("node-1", c)
		b.serve("node-1", "imap")
		b.part(b.wave(drain("node-1", "imap")), reasons.ServiceNeverStopped)
		b.mustDo(b.reports("node-1", failing, "imap"))
		b.part(b.wave(stop("node-1", "imap")), reasons.ServiceNeverStopped)
		b.mustDo(b.reports("node-1", serving, "imap"))
		r := b.do(b.wave(start("node-1", "jmap")))
		if refused := len(r.GetParts()) == 1; refused != (name == "in a group") {
			t.Errorf("a start beside it, %s: %v", name, r)
		}
	}
}

func TestAHostsFreezeFileShowsInItsRecord(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	report := b.reports("node-1", serving, "imap")
	report.HostFreeze = "maintenance\x1buntil noon"
	b.mustDo(report)
	if n := b.m.State().Node("node-1"); n.GetHostFreeze() != "maintenance until noon" || !node.CountsForFloor(n, "imap") {
		t.Fatalf("node: %v", n)
	}
	b.wantEvent(EventNodeFrozen, func(e *v1.Event) bool { return quotes(e.GetReason(), "maintenance until noon") })
	b.part(b.wave(drain("node-1", "imap")), reasons.NodeFrozenByHost)
	b.now = b.now.Add(time.Minute)
	b.mustDo(b.reports("node-1", serving, "imap"))
	if b.m.State().Node("node-1").GetHostFreeze() != "" {
		t.Fatal("it is still said to be frozen")
	}
	b.wantEvent(EventNodeUnfrozen, nil)
}
