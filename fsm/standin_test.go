package fsm

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func standIn(node, service string) *v1.Move {
	m := start(node, service)
	m.StandIn = true
	return m
}

func poolChange(node, service, pool string, asStandIn bool) *v1.Move {
	return &v1.Move{Node: node, Service: service, Pool: pool, Action: v1.Action_ACTION_CHANGE_POOL, StandIn: asStandIn, Reason: reasons.Quote("it goes on")}
}

func TestAStandInStartsAndEnds(t *testing.T) {
	b := withoutFloors(t)
	b.mustDo(b.wave(standIn("node-1", "imap")))
	a := node.Assignment(b.m.State().Node("node-1"), "imap")
	if !a.GetStandIn() || a.GetPool() != "all" {
		t.Fatalf("assignment: %v", a)
	}
	b.wantEvent(EventAssignmentStandIn, func(e *v1.Event) bool { return e.GetPool() == "all" && reasons.Text(e.GetReason()) != "" })
	if r := b.mustDo(b.wave(standIn("node-1", "imap"))); r.GetChanged() {
		t.Fatal("the same stand-in again changed something")
	}
	b.part(b.wave(start("node-1", "imap")), reasons.ServesAlready)
	b.mustDo(b.reports("node-1", serving, "imap"))
	for _, m := range []*v1.Move{drain("node-1", "imap"), undrain("node-1", "imap"), drain("node-1", "imap")} {
		b.mustDo(b.wave(m))
		if !node.Assignment(b.m.State().Node("node-1"), "imap").GetStandIn() {
			t.Fatalf("%v made it a slot", m.GetAction())
		}
	}
	b.mustDo(b.reports("node-1", drained, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	b.wantEvent(EventAssignmentReturned, func(e *v1.Event) bool { return e.GetService() == "imap" })
}

// A stand-in can get a slot, and a member without a slot can become a stand-in.
// Neither affects the running service, and both also work on a node that is
// down.
func TestASlotIsGivenAndTakenWithoutTouchingTheService(t *testing.T) {
	b := withoutFloors(t)
	b.mustDo(b.wave(standIn("node-1", "imap")))
	b.mustDo(b.reports("node-1", serving, "imap"))
	before := node.Assignment(b.m.State().Node("node-1"), "imap")
	b.mustDo(b.wave(poolChange("node-1", "imap", "all", false)))
	withSlot := node.Assignment(b.m.State().Node("node-1"), "imap")
	if withSlot.GetStandIn() || !proto.Equal(withSlot.GetChangeTime(), before.GetChangeTime()) || b.m.State().ready["imap"] != 1 {
		t.Fatalf("assignment: %v", withSlot)
	}
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(b.wave(poolChange("node-1", "imap", "", true)))
	if taken := node.Assignment(b.m.State().Node("node-1"), "imap"); !taken.GetStandIn() || taken.GetPool() != "all" || taken.GetWanted() != v1.Wanted_WANTED_SERVING {
		t.Fatalf("assignment: %v", taken)
	}
	if r := b.mustDo(b.wave(poolChange("node-1", "imap", "", true))); r.GetChanged() {
		t.Fatal("the same again changed something")
	}
	b.part(b.wave(poolChange("node-1", "imap", "none", false)), reasons.PoolWithoutService)
	b.part(b.wave(poolChange("node-1", "imap", "none", true)), reasons.PoolWithoutService)
	b.part(b.wave(poolChange("node-1", "jmap", "all", true)), reasons.NotAssigned)
	// The old pool may no longer exist.
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_UP))
	b.topology(&v1.Topology{Name: "other", Pools: []*v1.Pool{{Name: "new", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 1}}}})
	b.mustDo(b.wave(poolChange("node-1", "imap", "new", false)))
	if got := node.Assignment(b.m.State().Node("node-1"), "imap"); got.GetStandIn() || got.GetPool() != "new" {
		t.Fatalf("assignment: %v", got)
	}
}
