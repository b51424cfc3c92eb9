package fsm

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func scaled(least, most uint32) *v1.Topology {
	top := unified("imap")
	top.Pools[0].Size = &v1.Pool_Scale{Scale: &v1.Scale{Metric: "sessions", Target: 2000, Min: &least, Max: most}}
	return top
}

func (b *testMachine) resize(size uint32) *storev1.ResizePools {
	s := b.m.State()
	return &storev1.ResizePools{Basis: s.PlanningIndex(), Sizes: []*v1.PoolSize{{Pool: s.PoolSizes()[0].GetPool(), Size: size, Reason: reasons.New(reasons.SizeFollowsLoad)}}}
}

func (b *testMachine) settleOrder() {
	b.mustDo(&storev1.SettleRollout{Revision: b.m.State().Topology().GetRevision(), Order: b.m.State().RolloutOrder().GetOrder()})
}

func (b *testMachine) wantSize(t *testing.T, size uint32) {
	t.Helper()
	if sizes := b.m.State().PoolSizes(); len(sizes) != 1 || sizes[0].GetSize() != size {
		t.Fatalf("want size %d: %v", size, sizes)
	}
}

func TestTheSizeInForceIsARecordOfItsOwn(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	b.topology(scaled(2, 6))
	b.wantSize(t, 2)
	stale := b.resize(4)
	b.mustDo(b.resize(5))
	for name, c := range map[string]*storev1.ResizePools{"for an older state": stale, "above max": b.resize(7), "below min": b.resize(1), "shrinking during an order": b.resize(3)} {
		if b.do(c).GetRefusal() == nil {
			t.Errorf("accepted: %s", name)
		}
	}
	b.settleOrder()
	b.mustDo(b.resize(4))
	if s := b.m.State(); s.Topology().GetRevision() != 1 || s.RolloutOrder().GetOpen() {
		t.Errorf("a new size made revision %d and the order %v", s.Topology().GetRevision(), s.RolloutOrder())
	}
	b.topology(scaled(1, 6))
	b.wantSize(t, 4)

	restored := New()
	if err := restored.Restore(bytes.NewReader(snapshotOf(t, b.m))); err != nil || !bytes.Equal(restored.State().Hash(), b.m.State().Hash()) || len(restored.State().PoolSizes()) != 1 {
		t.Fatalf("restore: %v", err)
	}

	b.topology(scaled(1, 3))
	b.wantSize(t, 3)
	var kinds []string
	for i := range b.m.State().events.len() {
		if e := b.m.State().events.at(i); e.GetPool() != "" {
			kinds = append(kinds, e.GetKind())
		}
	}
	if !slices.Equal(kinds, []string{EventPoolGrows, EventPoolShrinks, EventPoolShrinks}) {
		t.Errorf("events %v", kinds)
	}
	if b.topology(unified("imap")); len(b.m.State().PoolSizes()) != 0 {
		t.Errorf("without scale: %v", b.m.State().PoolSizes())
	}
}

func TestAnOrderDoesNotCarryOutASizeThatWaitsForApproval(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	b.register("node-1", claims("imap"))
	top := scaled(1, 6)
	top.Policy = &v1.Policy{Rebalance: v1.Automation_AUTOMATION_APPROVE}
	b.topology(top)
	b.settleOrder()
	b.mustDo(b.resize(5))
	b.mustDo(&storev1.DrainNode{Id: "node-1", Drained: true, Reason: "new disk"})
	b.wantSize(t, 1)
}

func TestAnOrderCountsANodeAndItsReplacementOnce(t *testing.T) {
	drain := func(id string, drained bool) *storev1.DrainNode {
		return &storev1.DrainNode{Id: id, Drained: drained, Reason: "new disk"}
	}
	for name, c := range map[string]struct {
		first, then *storev1.DrainNode
		size        uint32
	}{
		"another drain":        {drain("node-1", true), drain("node-3", true), 1},
		"the end of the drain": {drain("node-1", true), drain("node-1", false), 1},
		"a shrinking waits":    {drain("node-3", true), drain("node-1", true), 2},
	} {
		t.Run(name, func(t *testing.T) {
			b := initialised(t)
			b.mustDo(&storev1.PutMember{Member: member("m1")})
			for _, id := range []string{"node-1", "node-2", "node-3"} {
				b.register(id, claims("imap"))
			}
			top := scaled(1, 6)
			top.Policy = &v1.Policy{Rebalance: v1.Automation_AUTOMATION_APPROVE}
			b.topology(top)
			b.serve("node-1", "imap")
			b.mustDo(c.first)
			b.serve("node-2", "imap")
			b.settleOrder()
			b.mustDo(c.then)
			b.wantSize(t, c.size)
		})
	}
}

func TestAMaintenanceKeepsSizesOnlyWhileItsServicesMove(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	b.register("node-1", claims("imap"))
	b.topology(scaled(1, 6))
	b.settleOrder()
	b.mustDo(b.resize(5))
	run := b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Command}}).GetIndex()
	b.mustDo(b.resize(4))
	b.mustDo(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: maintenance.Pending, NextPhase: maintenance.Draining})
	if b.do(b.resize(3)).GetRefusal() == nil {
		t.Error("the pool shrank during the drain")
	}
	b.settleOrder()
	b.mustDo(b.resize(3))
}

func TestAfterARestoreAPoolBeginsWithTheNodesThatServe(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	top := withFloor(withFloor(scaled(1, 3), "imap", 0), "jmap", 0)
	pool := top.GetPools()[0].GetName()
	top.Pools = append(top.Pools, &v1.Pool{Name: "web", Services: []string{"jmap"}, Size: &v1.Pool_All{All: true}})
	b.topology(top)
	for _, id := range []string{"node-1", "node-2", "node-3", "node-4", "node-5"} {
		b.register(id, claims("imap", "jmap"))
	}
	b.serve("node-1", "imap")
	b.serve("node-2", "imap")
	b.mustDo(b.resize(2))
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
	reports := func(id string, imap, jmap v1.ServiceState, size uint32, slot bool) {
		t.Helper()
		c := b.reports(id, imap, "imap")
		c.Reports = append(c.Reports, b.reports(id, jmap, "jmap").GetReports()...)
		b.mustDo(c)
		b.wantSize(t, size)
		if a := node.Assignment(b.m.State().Node(id), "imap"); (a.GetPool() == pool && !a.GetStandIn()) != slot {
			t.Fatalf("%s has %v", id, a)
		}
	}
	const stopped = v1.ServiceState_SERVICE_STATE_STOPPED
	reports("node-1", stopped, stopped, 2, true) // its host may just have booted
	reports("node-2", stopped, serving, 1, false)
	reports("node-3", serving, stopped, 2, true)
	reports("node-4", v1.ServiceState_SERVICE_STATE_STARTING, stopped, 3, true)
	reports("node-5", serving, stopped, 3, true) // that is the max
}

func TestARestoredPoolDoesNotGrowForADrainedNode(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	b.topology(withFloor(scaled(1, 5), "imap", 0))
	for _, id := range []string{"drained", "replacement", "added"} {
		b.register(id, claims("imap"))
	}
	b.serve("drained", "imap")
	b.serve("replacement", "imap")
	b.mustDo(drainOf("drained", time.Hour))
	b.wantSize(t, 1)
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
	b.mustDo(b.reports("added", serving, "imap"))
	b.wantSize(t, 2)
}

func TestARestoredStandInGetsASlotAndThePastKnowsIt(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	top := withFloor(scaled(1, 3), "imap", 0)
	b.topology(top)
	b.register("node-1", claims("imap"))
	b.mustDo(b.wave(&v1.Move{Node: "node-1", Service: "imap", Pool: top.GetPools()[0].GetName(), Action: v1.Action_ACTION_START, StandIn: true}))
	then := b.m.State()
	b.mustDo(&storev1.RaiseEpoch{Epoch: then.Cluster().GetEpoch() + 1})
	b.mustDo(b.reports("node-1", serving, "imap"))
	if a := node.Assignment(b.m.State().Node("node-1"), "imap"); a == nil || a.GetStandIn() {
		t.Fatalf("the node has %v", a)
	}
	samePast(t, then.Time(), b.m.State().At(then.Time()), then)
}

// goldenSizes adds a pool with `scale` to the golden log.
func (b *testMachine) goldenSizes() {
	b.topology(scaled(1, 3))
	b.do(b.resize(9))
	size := b.m.State().PoolSizes()[0].GetSize()
	grown := b.resize(max(size, 3))
	grown.Sizes[0].Limit, grown.Sizes[0].Needed = reasons.New(reasons.PoolAtMax), 5
	b.mustDo(grown)
}

func TestAStartThatARestoreUndoesNeedsANewApproval(t *testing.T) {
	b := initialised(t)
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	b.register("node-1", claims("imap"))
	b.register("node-2", claims("imap"))
	top := scaled(1, 6)
	top.Policy = &v1.Policy{Rebalance: approve}
	b.topology(top)
	b.mustDo(decision("p", v1.Cause_CAUSE_REBALANCE, start("node-1", "imap"), start("node-2", "imap")))
	b.mustDo(b.wave(start("node-1", "imap")))
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
	report := b.reports("node-1", serving, "imap", "jmap") // it is in another pool by now
	report.Reports[0].State = v1.ServiceState_SERVICE_STATE_STOPPED
	b.mustDo(report)
	if moves := b.m.State().Approvals()[0].GetMoves(); len(moves) != 1 || moves[0].GetNode() != "node-2" {
		t.Errorf("still approved: %v", moves)
	}
}
