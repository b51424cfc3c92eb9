package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// withRollout returns a machine with four nodes. Revision 1 is rolled out on two of
// them. Revision 2, with two services on all nodes, is ordered.
func withRollout(t testing.TB) *testMachine {
	b := initialised(t)
	b.nodes(4)
	first := unified("imap")
	first.Pools[0].Size = &v1.Pool_Count{Count: 2}
	b.topology(first)
	b.serve("node-1", "imap")
	b.serve("node-2", "imap")
	b.mustDo(b.settle())
	b.topology(withFloor(unified("imap", "jmap"), "imap", 2))
	return b
}

// withCanary is like rolling, but the last topology begins with one node of each
// pool.
func withCanary(t testing.TB, onFail v1.OnFail) *testMachine {
	b := withRollout(t)
	top := withFloor(unified("imap", "jmap"), "imap", 1)
	top.Policy = &v1.Policy{Rollout: &v1.RolloutPolicy{Canary: 1, Bake: durationpb.New(time.Minute), OnFail: onFail}}
	b.topology(top)
	return b
}

func (b *testMachine) settleCanary() *storev1.SettleCanary {
	return &storev1.SettleCanary{Revision: b.m.State().Topology().GetRevision(), Order: b.m.State().RolloutOrder().GetOrder()}
}

func rebalance(m *v1.Move) *v1.Move {
	m.Cause = v1.Cause_CAUSE_REBALANCE
	return m
}

func TestAnOrderRemembersWhereItBegan(t *testing.T) {
	b := withRollout(t)
	want := []*v1.Slot{{Pool: "all", Node: "node-1"}, {Pool: "all", Node: "node-2"}}
	began := func() {
		t.Helper()
		o := b.m.State().RolloutOrder()
		if o.GetFromRevision() != 1 || !slices.EqualFunc(o.GetStartSlots(), want, func(x, y *v1.Slot) bool { return proto.Equal(x, y) }) || !o.GetOpen() {
			t.Fatalf("the order in force: %v", o)
		}
	}
	began()
	b.mustDo(b.wave(start("node-3", "imap")))
	// Orders that join the open one keep its start.
	b.topology(unified("imap"))
	began()
	b.mustDo(drainOf("node-2", time.Minute))
	began()
	b.mustDo(&storev1.DrainNode{Id: "node-2"})
	began()
	b.mustDo(b.settle())
	if o := b.m.State().RolloutOrder(); o.GetOpen() || o.GetFromRevision() != 0 || len(o.GetStartSlots()) != 0 {
		t.Fatalf("what is carried out begins nowhere: %v", o)
	}
	// A drain alone has no earlier topology to go back to. A topology that
	// joins the drain's order has one.
	b.mustDo(drainOf("node-2", time.Minute))
	if o := b.m.State().RolloutOrder(); !o.GetOpen() || o.GetFromRevision() != 0 {
		t.Fatalf("a drain: %v", o)
	}
	b.topology(unified("imap", "webdav"))
	if o := b.m.State().RolloutOrder(); o.GetFromRevision() != 3 || len(o.GetStartSlots()) != 3 {
		t.Fatalf("a topology after a drain: %v", o)
	}
}

func TestTheFirstTopologyBeginsNowhere(t *testing.T) {
	b := initialised(t)
	b.nodes(1)
	top := unified("imap")
	top.Policy = &v1.Policy{Rollout: &v1.RolloutPolicy{Canary: 1}}
	b.topology(top)
	if o := b.m.State().RolloutOrder(); o.GetFromRevision() != 0 || o.GetStartSlots() != nil || o.GetCanary() != nil {
		t.Fatalf("the order in force: %v", o)
	}
	b.refuse(reasons.NothingBefore, &storev1.AbortRollout{})
}

func TestARolloutWaitsFromPauseToResume(t *testing.T) {
	b := withRollout(t)
	b.refuse(reasons.NotPaused, &storev1.PauseRollout{})
	b.mustDo(&storev1.PauseRollout{Paused: true, Reason: "lunch"})
	p := b.m.State().RolloutOrder().GetPause()
	if p.GetActor() != operator || !quotes(p.GetReason(), "lunch") || !p.GetCreateTime().AsTime().Equal(b.now.Add(-time.Second)) {
		t.Fatalf("paused: %v", p)
	}
	b.wantEvent(EventRolloutPaused, func(e *v1.Event) bool { return quotes(e.GetReason(), "lunch") && e.GetRevision() == 2 })
	if r := b.mustDo(&storev1.PauseRollout{Paused: true, Reason: "tea"}); r.GetChanged() || b.m.State().RolloutOrder().GetPause() != p {
		t.Error("the first word does not count")
	}
	b.refuse(reasons.Unsettled, b.settle())
	// A drain joins the order and stays paused with it.
	b.mustDo(drainOf("node-2", time.Minute))
	if b.m.State().RolloutOrder().GetPause() != p {
		t.Error("a drain ended the pause")
	}
	b.mustDo(&storev1.PauseRollout{Reason: "on"})
	b.wantEvent(EventRolloutResumed, func(e *v1.Event) bool { return quotes(e.GetReason(), "on") })
	if b.m.State().RolloutOrder().GetPause() != nil {
		t.Error("it is paused still")
	}
	b.mustDo(&storev1.PauseRollout{Paused: true})
	b.topology(unified("imap"))
	if b.m.State().RolloutOrder().GetPause() != nil {
		t.Error("a new topology waits for what held up the last one")
	}
	b.mustDo(b.settle())
	b.refuse(reasons.NoRollout, &storev1.PauseRollout{Paused: true})
	b.refuse(reasons.NoRollout, &storev1.PauseRollout{})
	b.refuse(reasons.NoRollout, &storev1.AbortRollout{})
	b.refuse(reasons.Invalid, &storev1.PauseRollout{Paused: true, Reason: strings.Repeat("x", maxText+1)})
	b.refuse(reasons.Invalid, &storev1.AbortRollout{Reason: strings.Repeat("x", maxText+1)})
}

func TestAnAbortGoesBackToTheRevisionAndTheSlotsThatItBeganWith(t *testing.T) {
	b := withRollout(t)
	b.mustDo(b.wave(start("node-3", "imap"), start("node-3", "jmap")))
	start := b.m.State().RolloutOrder().GetStartSlots()
	b.mustDo(&storev1.PauseRollout{Paused: true, Reason: "odd"})
	r := b.mustDo(&storev1.AbortRollout{Reason: "it is worse"})
	now := b.m.State().Topology()
	first := b.m.State().Revision(1)
	if !r.GetChanged() || now.GetRevision() != 3 || now.GetRollbackOf() != 1 || !proto.Equal(now.GetTopology(), first.GetTopology()) || string(now.GetSource()) != string(first.GetSource()) {
		t.Fatalf("in force: %v", now)
	}
	o := b.m.State().RolloutOrder()
	if !o.GetAborting() || !o.GetOpen() || o.GetPause() != nil || o.GetOrder() != b.index || o.GetFromRevision() != 1 {
		t.Fatalf("the order in force: %v", o)
	}
	if !slices.Equal(o.GetStartSlots(), start) {
		t.Fatalf("it goes back to slots %v, it began with %v", o.GetStartSlots(), start)
	}
	b.wantEvent(EventRolloutAborted, func(e *v1.Event) bool { return quotes(e.GetReason(), "it is worse") && e.GetRevision() == 2 })
	b.wantEvent(EventTopologyRolledBack, nil)
	b.refuse(reasons.Aborting, &storev1.AbortRollout{})
	b.mustDo(b.settle())
	if len(b.m.State().RolloutOrder().GetStartSlots()) > 0 {
		t.Error("the old slots are kept for ever")
	}
}

func TestAnAbortOfWhatIsNotKeptIsRefused(t *testing.T) {
	b := initialisedWith(t, limits{events: 1000, eventBytes: 1 << 20, revisions: 2, requests: 10, nodes: 10, members: 3, freezes: 3})
	b.nodes(2)
	b.topology(unified("imap"))
	b.mustDo(b.settle())
	b.topology(unified("imap", "jmap"))
	b.topology(unified("imap", "webdav"))
	b.refuse(reasons.RevisionNotKept, &storev1.AbortRollout{})
	b.mustDo(b.settle())
	b.mustDo(drainOf("node-1", time.Minute))
	b.refuse(reasons.NothingBefore, &storev1.AbortRollout{})
}

func TestABelowFloorIsOnlyLetThroughWhereTheOperatorAcceptedOne(t *testing.T) {
	b := withRollout(t)
	belowFloor := b.wave(rebalance(drain("node-1", "imap")))
	belowFloor.AllowBelowFloor = true
	b.refuse(reasons.NeedsAllowBelowFloor, belowFloor)
	top := b.m.State().Topology()
	b.mustDo(&storev1.ApplyTopology{Topology: top.GetTopology(), Source: top.GetSource(), AllowBelowFloor: true})
	if s := b.m.State(); !s.RolloutOrder().GetAllowBelowFloor() || s.Topology().GetRevision() != 2 {
		t.Fatalf("the order in force: %v", s.RolloutOrder())
	}
	b.wantEvent(EventBelowFloorAllowed, nil)
	without := b.wave(rebalance(drain("node-1", "imap")))
	if r := b.do(without); len(r.GetParts()) != 1 {
		t.Fatalf("a wave that shows no service below its floor broke a floor: %v", r)
	}
	two := b.wave(rebalance(drain("node-1", "imap")), rebalance(drain("node-2", "imap")))
	two.AllowBelowFloor = true
	b.refuse(reasons.Invalid, two)
	repair := b.wave(drain("node-1", "imap"))
	repair.AllowBelowFloor, repair.Nodes[0].Moves[0].Cause = true, v1.Cause_CAUSE_REPAIR
	if r := b.do(repair); len(r.GetParts()) != 1 || b.m.State().ready["imap"] != 2 {
		t.Fatalf("a repair broke a floor: %v", r)
	}
	b.mustDo(belowFloor)
	if b.m.State().ready["imap"] != 1 {
		t.Error("the gap was not let through")
	}
	b.wantEvent(EventFloorBroken, nil)
	// The operator's permission does not apply to another topology.
	b.topology(unified("imap"))
	if b.m.State().RolloutOrder().GetAllowBelowFloor() {
		t.Error("a gap was accepted for a topology that was not seen yet")
	}
}

func TestACanaryIsWhatAWaveMovedFirst(t *testing.T) {
	b := withCanary(t, 0)
	if c := b.m.State().RolloutOrder().GetCanary(); c == nil || len(c.GetNodes()) != 0 {
		t.Fatalf("it begins with %v", c)
	}
	repair := start("node-4", "imap")
	repair.Cause = v1.Cause_CAUSE_REPAIR
	b.mustDo(b.wave(rebalance(start("node-3", "imap")), rebalance(start("node-3", "jmap")), repair))
	b.mustDo(b.wave(rebalance(start("node-1", "jmap"))))
	c := b.m.State().RolloutOrder().GetCanary()
	if !slices.Equal(c.GetNodes(), []string{"node-1", "node-3"}) {
		t.Fatalf("the canary has %v", c.GetNodes())
	}
	b.refuse(reasons.Unsettled, b.settle())
	// Nodes that are already in the canary, and drains by operators, do not
	// change it.
	b.mustDo(b.wave(rebalance(start("node-1", "imap")), rebalance(undrain("node-3", "imap"))))
	b.mustDo(drainOf("node-4", time.Minute))
	if now := b.m.State().RolloutOrder().GetCanary(); now != c {
		t.Errorf("the canary is %v", now)
	}
	// Another topology begins with a new canary, or with none.
	again := proto.CloneOf(b.m.State().Topology().GetTopology())
	again.Name = "again"
	b.topology(again)
	if c := b.m.State().RolloutOrder().GetCanary(); c == nil || len(c.GetNodes()) != 0 {
		t.Errorf("another topology begins with %v", c)
	}
	b.topology(unified("imap"))
	if c := b.m.State().RolloutOrder().GetCanary(); c != nil {
		t.Errorf("a topology without canary begins with %v", c)
	}
}

func TestACanaryThatStaysWellLetsTheRestFollow(t *testing.T) {
	b := withCanary(t, 0)
	b.mustDo(b.wave(rebalance(start("node-3", "imap"))))
	well := b.settleCanary()
	well.HealthyTime = timestamppb.New(b.now)
	b.mustDo(well)
	c := b.m.State().RolloutOrder().GetCanary()
	if !proto.Equal(c.GetHealthyTime(), well.GetHealthyTime()) || !c.GetPromoteTime().AsTime().Equal(b.now.Add(time.Minute-time.Second)) {
		t.Fatalf("well, until %v: %v", c.GetPromoteTime().AsTime(), c)
	}
	if r := b.mustDo(well); r.GetChanged() {
		t.Error("the same decision changed something")
	}
	b.mustDo(b.settleCanary())
	if c := b.m.State().RolloutOrder().GetCanary(); c.GetHealthyTime() != nil || c.GetPromoteTime() != nil || len(c.GetNodes()) != 1 {
		t.Fatalf("no longer well: %v", c)
	}
	stale := b.settleCanary()
	stale.Order--
	b.refuse(reasons.StaleOrder, stale)
	never := b.settleCanary()
	never.HealthyTime = &timestamppb.Timestamp{Nanos: -1}
	b.refuse(reasons.Invalid, never)
	passed := b.settleCanary()
	passed.Passed = true
	b.mustDo(passed)
	if o := b.m.State().RolloutOrder(); o.GetCanary() != nil || o.GetPause() != nil || !o.GetOpen() {
		t.Fatalf("the order in force: %v", o)
	}
	b.wantEvent(EventCanaryPassed, nil)
	if r := b.mustDo(b.settleCanary()); r.GetChanged() {
		t.Error("a canary that is over was checked")
	}
	b.mustDo(b.settle())
}

func TestACanaryThatFailsWaitsForTheOperator(t *testing.T) {
	b := withCanary(t, v1.OnFail_ON_FAIL_PAUSE)
	b.mustDo(b.wave(rebalance(start("node-3", "imap"))))
	failed := b.settleCanary()
	failed.Failure = reasons.Quote("node-3 is down")
	b.mustDo(failed)
	o := b.m.State().RolloutOrder()
	if o.GetPause().GetActor() != "" || !quotesDetail(o.GetPause().GetReason(), reasons.CanaryNotWell, "node-3 is down") || !quotes(o.GetCanary().GetFailure(), "node-3 is down") {
		t.Fatalf("the order in force: %v", o)
	}
	b.wantEvent(EventCanaryFailed, func(e *v1.Event) bool { return quotes(e.GetReason(), "node-3 is down") })
	b.wantEvent(EventRolloutPaused, nil)
	if r := b.mustDo(b.settleCanary()); r.GetChanged() {
		t.Error("a canary was checked while its rollout is paused")
	}
	// After a resume, the canary is tested again, because the cause was fixed.
	b.mustDo(&storev1.PauseRollout{Reason: "fixed"})
	if o := b.m.State().RolloutOrder(); o.GetPause() != nil || o.GetCanary().GetFailure() != nil || !slices.Equal(o.GetCanary().GetNodes(), []string{"node-3"}) {
		t.Fatalf("the order in force: %v", o)
	}
}

func TestAFailedCanaryIsRevertedIfThePolicySaysSo(t *testing.T) {
	b := withCanary(t, v1.OnFail_ON_FAIL_REVERT)
	failed := b.settleCanary()
	failed.Failure = reasons.Quote("imap did not start on node-3")
	b.mustDo(failed)
	s := b.m.State()
	if s.Topology().GetRollbackOf() != 1 || !s.RolloutOrder().GetAborting() || s.RolloutOrder().GetCanary() != nil || s.RolloutOrder().GetPause() != nil {
		t.Fatalf("revision %v, order %v", s.Topology().GetRollbackOf(), s.RolloutOrder())
	}
	b.wantEvent(EventCanaryFailed, nil)
	b.wantEvent(EventRolloutAborted, func(e *v1.Event) bool {
		return quotesDetail(e.GetReason(), reasons.CanaryNotWell, "imap did not start on node-3")
	})
}

func TestACanaryThatFailsWithNoWayBackWaits(t *testing.T) {
	b := initialisedWith(t, limits{events: 1000, eventBytes: 1 << 20, revisions: 1, requests: 10, nodes: 10, members: 3, freezes: 3})
	b.nodes(2)
	b.topology(unified("imap"))
	top := unified("imap", "jmap")
	top.Policy = &v1.Policy{Rollout: &v1.RolloutPolicy{Canary: 1, OnFail: v1.OnFail_ON_FAIL_REVERT}}
	b.topology(top)
	failed := b.settleCanary()
	failed.Failure = reasons.Quote("node-2 is down")
	b.mustDo(failed)
	if o := b.m.State().RolloutOrder(); o.GetAborting() || o.GetPause() == nil || b.m.State().Topology().GetRevision() != 2 {
		t.Fatalf("the order in force: %v", o)
	}
}
