package fsm

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func apply(t *v1.Topology) *storev1.ApplyTopology {
	return &storev1.ApplyTopology{Topology: t, Source: []byte("name: " + t.GetName())}
}

func TestATopologyBecomesARevisionKeptAsWritten(t *testing.T) {
	b := initialised(t)
	c := apply(unified("imap"))
	c.Source = []byte("# ours\nname: unified\n")
	r := b.mustDo(c)
	top := b.m.State().Topology()
	if !r.GetChanged() || r.GetRevision() != 1 || top.GetRevision() != 1 || string(top.GetSource()) != string(c.Source) || top.GetActor() != operator || top.GetIndex() != b.index {
		t.Fatalf("result %v, topology %v", r, top)
	}
	if b.m.State().Effective().GetServices()[0].GetFloor() != 1 {
		t.Fatal("defaults are not filled in")
	}
	if f := b.m.State().Floors()["imap"]; f.GetTarget() != 1 || f.GetFloor() != 0 {
		t.Fatalf("floor in force: %v", f)
	}
	if r := b.mustDo(c); r.GetChanged() || r.GetRevision() != 1 {
		t.Fatalf("the same file made another revision: %v", r)
	}
	c.Source = []byte("# ours, and more\nname: unified\n")
	if r := b.mustDo(c); !r.GetChanged() || r.GetRevision() != 2 {
		t.Fatalf("a comment was not kept: %v", r)
	}
	b.wantEvent(EventTopologyApplied, func(e *v1.Event) bool { return e.GetRevision() == 2 })
}

func TestAStaleRevisionIsRefused(t *testing.T) {
	b := initialised(t)
	c := apply(unified("imap"))
	c.ExpectedRevision = proto.Uint64(1)
	b.refuse(reasons.StaleRevision, c)
	c.ExpectedRevision = proto.Uint64(0)
	b.mustDo(c)
	c = apply(unified("imap", "jmap"))
	c.ExpectedRevision = proto.Uint64(0)
	b.refuse(reasons.StaleRevision, c)
	if b.m.State().Topology().GetRevision() != 1 {
		t.Fatal("it was applied")
	}
}

func TestAPlanIsRefusedOnceWhatItReliedOnChanged(t *testing.T) {
	other := claims("imap")
	other.Zone = "elsewhere"
	for name, change := range map[string]func(*testMachine){
		"a topology": func(b *testMachine) { b.topology(unified("jmap")) },
		"a set":      func(b *testMachine) { b.mustDo(b.wave(start("node-2", "imap"))) },
		"a state":    func(b *testMachine) { b.mustDo(b.state("node-2", v1.NodeState_NODE_STATE_DOWN)) },
		"a cordon":   func(b *testMachine) { b.mustDo(&storev1.CordonNode{Id: "node-2", Cordoned: true}) },
		"a drain":    func(b *testMachine) { b.mustDo(drainOf("node-2", -1)) },
		"a claim":    func(b *testMachine) { b.register("node-2", other) },
		"a mode":     func(b *testMachine) { b.register("node-2", observing("imap")) },
		"a label": func(b *testMachine) {
			b.mustDo(&storev1.UpdateNode{Id: "node-2", SetLabels: map[string]string{"a": "b"}})
		},
		"a new node":   func(b *testMachine) { b.register("node-3", other) },
		"a node's end": func(b *testMachine) { b.mustDo(&storev1.RemoveNode{Id: "node-2", Force: true}) },
	} {
		t.Run(name, func(t *testing.T) {
			b := initialised(t)
			b.topology(unified("imap"))
			b.nodes(2)
			c := apply(unified("imap", "jmap"))
			c.Basis = b.m.State().PlanningIndex()
			change(b)
			b.refuse(reasons.StaleBasis, c)
			c.Basis = b.m.State().PlanningIndex()
			b.mustDo(c)
		})
	}
}

// An operator who confirms a plan must not have to plan again because a node
// was silent for a moment.
func TestAPlanOutlivesWhatOnlyDecidesWhenMovesAreMade(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	was := b.m.State().PlanningIndex()
	for _, c := range []proto.Message{
		b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT), freezeOf("f", "all", time.Hour), enterSafeMode(3, false), b.reports("node-2", failing, "imap"),
	} {
		b.mustDo(c)
		if b.m.State().PlanningIndex() != was {
			t.Errorf("after %T the plan is refused", c)
		}
	}
}

func TestACommandPlannedOnAnotherStateIsRefusedAndMayBePlannedAgain(t *testing.T) {
	b := initialised(t)
	b.register("node-1", observing("imap"))
	b.topology(unified("imap"))
	ask := func(relied *storev1.PlanBasis) *storev1.Result {
		env := b.envelope(&storev1.ActivateNode{Id: "node-1"})
		env.RequestId, env.PlanBasis = requestID(1), relied
		return b.send(env)
	}
	generation := b.m.State().Node("node-1").GetGeneration()
	for _, other := range []*storev1.PlanBasis{{Revision: 7, Generation: generation}, {Revision: 1, Generation: generation + 1}, {Revision: 1}} {
		if r := ask(other); r.GetRefusal().GetReason().GetCode() != reasons.ChangedWhilePlanning {
			t.Fatalf("planned on %v, it says %v", other, r)
		}
	}
	if r := ask(&storev1.PlanBasis{Revision: 1, Generation: generation}); !r.GetChanged() || r.GetRepeated() {
		t.Fatalf("planned again, it is not done: %v", r)
	}
	// The command was applied already, so the leader's basis no longer
	// matters.
	if r := ask(&storev1.PlanBasis{Revision: 7}); !r.GetRepeated() || r.GetRefusal() != nil {
		t.Fatalf("the answer is not repeated: %v", r)
	}
}

func TestATopologyForAnotherClusterOrNoneIsRefused(t *testing.T) {
	b := initialised(t)
	top := unified("imap")
	top.Cluster = "other"
	b.refuse(reasons.WrongCluster, apply(top))
	b.refuse(reasons.Invalid, &storev1.ApplyTopology{})
	b.refuse(reasons.Invalid, apply(&v1.Topology{Name: "nothing"}))
	big := apply(unified("imap"))
	big.Source = make([]byte, maxSource+1)
	b.refuse(reasons.Invalid, big)
}

func TestARollbackMakesOldContentANewRevision(t *testing.T) {
	l := standardLimits
	l.revisions = 3
	b := initialisedWith(t, l)
	for i := range 4 {
		top := unified("imap")
		top.Name = fmt.Sprintf("t%d", i+1)
		b.topology(top)
	}
	if got := b.m.State().Revisions(); len(got) != 3 || got[0].GetRevision() != 4 || got[2].GetRevision() != 2 {
		t.Fatalf("kept: %v", got)
	}
	b.refuse(reasons.RevisionNotKept, &storev1.ApplyTopology{RollbackTo: 1})
	b.refuse(reasons.RevisionNotKept, &storev1.ApplyTopology{RollbackTo: 9})
	r := b.mustDo(&storev1.ApplyTopology{RollbackTo: 2})
	top := b.m.State().Topology()
	if r.GetRevision() != 5 || top.GetTopology().GetName() != "t2" || string(top.GetSource()) != "name: t2" || top.GetRollbackOf() != 2 {
		t.Fatalf("topology: %v", top)
	}
	b.wantEvent(EventTopologyRolledBack, nil)
	if r := b.mustDo(&storev1.ApplyTopology{RollbackTo: 5}); r.GetChanged() {
		t.Fatal("rolling back to what is in force made a revision")
	}
}

func TestARaisedFloorIsInForceOnceItWasReached(t *testing.T) {
	b := initialised(t)
	b.topology(withFloor(unified("imap"), "imap", 1))
	b.nodes(3)
	b.serve("node-1", "imap")
	b.topology(withFloor(unified("imap"), "imap", 2))
	if f := b.m.State().Floors()["imap"]; f.GetFloor() != 1 || f.GetTarget() != 2 {
		t.Fatalf("before: %v", f)
	}
	b.serve("node-2", "imap")
	if f := b.m.State().Floors()["imap"]; f.GetFloor() != 2 {
		t.Fatalf("after: %v", f)
	}
	b.wantEvent(EventFloorReached, func(e *v1.Event) bool { return e.GetMessage().GetArgs()["floor"] == "2" })
	b.mustDo(b.state("node-2", v1.NodeState_NODE_STATE_DOWN))
	b.wantEvent(EventFloorBroken, func(e *v1.Event) bool { return e.GetService() == "imap" })
	if f := b.m.State().Floors()["imap"]; f.GetFloor() != 2 {
		t.Fatalf("a failure lowered the floor: %v", f)
	}
	b.serve("node-3", "imap")
	b.wantEvent(EventFloorRestored, nil)
	// A lower floor applies immediately.
	b.topology(withFloor(unified("imap"), "imap", 1))
	if f := b.m.State().Floors()["imap"]; f.GetFloor() != 1 {
		t.Fatalf("lowered: %v", f)
	}
}

// A planner that panics on some topology must not stop every member.
func TestAPanicOfAPureStepIsAnError(t *testing.T) {
	r := stepRefusal(codeInvalidArgument, reasons.Invalid, recoverPanic(func() error { panic("no") }))
	if r.GetRefusal().GetReason().GetCode() != reasons.Internal || r.GetRefusal().GetCode() != codeInternal {
		t.Fatalf("refusal: %v", r)
	}
}
