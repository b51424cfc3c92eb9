package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func freezeOf(id, scope string, within time.Duration) *storev1.CreateFreeze {
	return &storev1.CreateFreeze{Freeze: &v1.Freeze{Id: id, Scope: scope, Reason: reasons.Quote("a disk is copied")}, Duration: durationpb.New(within)}
}

// regions returns a cluster of two nodes in two regions. Both serve imap and
// jmap, which have a floor of 0.
func regions(t *testing.T) *testMachine {
	b := initialised(t)
	top := withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0)
	b.topology(top)
	for i, region := range []string{"a", "b"} {
		c := claims("imap", "jmap", "webdav")
		c.Region, c.Zone = region, region+"1"
		b.register(nodeID(i+1), c)
		b.serve(nodeID(i+1), "imap", "jmap")
	}
	return b
}

func TestAFreezeIsKeptWithWhoAndWhyAndUntilWhen(t *testing.T) {
	b := regions(t)
	b.mustDo(freezeOf("f1", "", time.Hour))
	f := b.m.State().Freezes()[0]
	if f.GetScope() != "all" || f.GetActor() != operator || !quotes(f.GetReason(), "a disk is copied") || !f.GetExpireTime().AsTime().Equal(f.GetCreateTime().AsTime().Add(time.Hour)) {
		t.Fatalf("freeze: %v", f)
	}
	e := b.wantEvent(EventFreezeCreated, nil)
	if e.GetActor() != operator || reasons.Text(e.GetReason()) == "" || !strings.HasPrefix(reasons.Key(e.GetMessage()), "FROZEN scope=all until=2026-03-01T13:") {
		t.Fatalf("event: %v", e)
	}
	at := timestamppb.New(b.now.Add(time.Minute))
	b.mustDo(&storev1.CreateFreeze{Freeze: &v1.Freeze{Id: "f2", Scope: "node:node-1", Reason: reasons.Quote("r"), ExpireTime: at}})
	if e := b.wantEvent(EventFreezeCreated, func(e *v1.Event) bool { return e.GetNode() == "node-1" }); !quotes(e.GetReason(), "r") {
		t.Fatalf("event: %v", e)
	}
}

func TestBadFreezesAreRefused(t *testing.T) {
	b := regions(t)
	b.mustDo(freezeOf("f1", "all", time.Hour))
	change := func(f func(*storev1.CreateFreeze)) *storev1.CreateFreeze {
		c := freezeOf("f2", "all", time.Hour)
		f(c)
		return c
	}
	for name, c := range map[string]*storev1.CreateFreeze{
		"nothing":               {},
		"no id":                 freezeOf("", "all", time.Hour),
		"an odd id":             freezeOf("a b", "all", time.Hour),
		"no reason":             change(func(c *storev1.CreateFreeze) { c.Freeze.Reason = reasons.Quote(" ") }),
		"a long reason":         change(func(c *storev1.CreateFreeze) { c.Freeze.Reason = reasons.Quote(strings.Repeat("a", maxText+1)) }),
		"a reason in colours":   change(func(c *storev1.CreateFreeze) { c.Freeze.Reason = reasons.Quote("\x1b[31mred") }),
		"no end":                change(func(c *storev1.CreateFreeze) { c.Duration = nil }),
		"an end in the past":    change(func(c *storev1.CreateFreeze) { c.Freeze.ExpireTime = timestamppb.New(began.Add(-time.Hour)) }),
		"an end that is none":   change(func(c *storev1.CreateFreeze) { c.Freeze.ExpireTime = &timestamppb.Timestamp{Nanos: -1} }),
		"an end far away":       change(func(c *storev1.CreateFreeze) { c.Freeze.ExpireTime = timestamppb.New(began.Add(31 * 24 * time.Hour)) }),
		"too short":             freezeOf("f2", "all", time.Millisecond),
		"too long":              freezeOf("f2", "all", 31*24*time.Hour),
		"for less than no time": freezeOf("f2", "all", -time.Hour),
		"for no duration":       change(func(c *storev1.CreateFreeze) { c.Duration = &durationpb.Duration{Seconds: 1, Nanos: -1} }),
		"a scope without kind":  freezeOf("f2", "imap", time.Hour),
		"a scope without name":  freezeOf("f2", "node:", time.Hour),
		"an unknown kind":       freezeOf("f2", "rack:1", time.Hour),
		"an unknown node":       freezeOf("f2", "node:node-9", time.Hour),
		"an unknown pool":       freezeOf("f2", "pool:web", time.Hour),
		"an unknown service":    freezeOf("f2", "service:imaps", time.Hour),
		"an unknown region":     freezeOf("f2", "region:z", time.Hour),
		"an unknown zone":       freezeOf("f2", "zone:a", time.Hour),
		"a zone elsewhere":      freezeOf("f2", "zone:b/a1", time.Hour),
	} {
		t.Log(name)
		b.refuse(reasons.Invalid, c)
	}
	b.refuse(reasons.FreezeExists, freezeOf("f1", "all", time.Hour))
	for _, scope := range []string{"node:node-1", "pool:all", "service:imap", "service:webdav", "region:b", "zone:b1"} {
		b.mustDo(freezeOf("ok-"+strings.ReplaceAll(scope, ":", "-"), scope, time.Hour))
	}
}

// Two regions have a zone 1. Freezing zone 1 must not freeze both of them.
func TestAFreezeOfAZoneIsOfOneRegion(t *testing.T) {
	b := initialised(t)
	b.topology(withFloor(unified("imap"), "imap", 0))
	for node, region := range map[string]string{"eu-1": "eu", "us-1": "us"} {
		c := claims("imap")
		c.Region, c.Zone = region, "1"
		b.register(node, c)
		b.serve(node, "imap")
	}
	b.refuse(reasons.Invalid, freezeOf("f1", "zone:1", time.Hour))
	b.mustDo(freezeOf("f1", "zone:eu/1", time.Hour))
	b.part(b.wave(drain("eu-1", "imap")), reasons.Frozen)
	b.mustDo(b.wave(drain("us-1", "imap")))
	// Only one zone 1 is frozen, so its name without the region is enough to
	// end the freeze.
	if r := b.mustDo(&storev1.DeleteFreezes{Scope: "zone:1"}); r.GetEnded() != 1 {
		t.Errorf("%v", r)
	}
	b.mustDo(freezeOf("f2", "zone:eu/1", time.Hour))
	b.mustDo(freezeOf("f3", "zone:us/1", time.Hour))
	b.refuse(reasons.Invalid, &storev1.DeleteFreezes{Scope: "zone:1"})
}

func TestFreezesEndByIdByScopeAndByTime(t *testing.T) {
	b := regions(t)
	for i, scope := range []string{"all", "node:node-1", "node:node-1", "pool:all"} {
		b.mustDo(freezeOf(fmt.Sprintf("f%d", i), scope, time.Duration(i+1)*time.Hour))
	}
	for name, c := range map[string]*storev1.DeleteFreezes{
		"none named": {}, "id and scope": {Id: "f1", Scope: "all"}, "id and expired": {Id: "f1", Expired: true}, "scope and expired": {Scope: "all", Expired: true},
	} {
		t.Log(name)
		b.refuse(reasons.Invalid, c)
	}
	b.refuse(reasons.NoFreeze, &storev1.DeleteFreezes{Id: "f9"})
	b.refuse(reasons.NoFreeze, &storev1.DeleteFreezes{Scope: "node:node-2"})
	if r := b.mustDo(&storev1.DeleteFreezes{Expired: true}); r.GetChanged() || r.GetEnded() != 0 {
		t.Fatalf("nothing had expired: %v", r)
	}
	if r := b.mustDo(&storev1.DeleteFreezes{Scope: "node:node-1"}); r.GetEnded() != 2 || !r.GetChanged() {
		t.Fatalf("by scope: %v", r)
	}
	if r := b.mustDo(&storev1.DeleteFreezes{Id: "f3"}); r.GetEnded() != 1 {
		t.Fatalf("by id: %v", r)
	}
	b.wantEvent(EventFreezeEnded, func(e *v1.Event) bool { return e.GetPool() == "all" })
	b.now = b.now.Add(2 * time.Hour)
	if r := b.mustDo(&storev1.DeleteFreezes{Expired: true}); r.GetEnded() != 1 || len(b.m.State().Freezes()) != 0 {
		t.Fatalf("by time: %v", r)
	}
	b.wantEvent(EventFreezeExpired, nil)
}

func TestWhoWatchesFreezesIsWokenByEach(t *testing.T) {
	b := regions(t)
	for _, c := range []func(){
		func() { b.mustDo(freezeOf("f1", "all", time.Hour)) },
		func() { b.mustDo(&storev1.DeleteFreezes{Id: "f1"}) },
	} {
		_, watch := b.m.State().FreezesAndWatch()
		select {
		case <-watch:
			t.Fatal("woken for nothing")
		default:
		}
		c()
		woken(t, watch)
	}
}

// woken checks that a watch was notified before Apply or Restore returned.
func woken(t *testing.T, watch <-chan struct{}) {
	t.Helper()
	select {
	case <-watch:
	default:
		t.Fatal("whoever watches freezes was not woken")
	}
}

// frozenMoves returns one move of each kind on node-1. Without a freeze, each
// of them is possible.
func frozenMoves(b *testMachine) map[string]*v1.Move {
	return map[string]*v1.Move{
		"start":       {Node: "node-1", Service: "webdav", Pool: "web", Action: v1.Action_ACTION_START},
		"drain":       drain("node-1", "imap"),
		"pool change": {Node: "node-1", Service: "imap", Pool: "all", Action: v1.Action_ACTION_CHANGE_POOL, StandIn: true},
		"undrain":     undrain("node-1", "jmap"),
	}
}

func TestNothingFrozenIsMovedRepairIncluded(t *testing.T) {
	for scope, covers := range map[string]func(*v1.Move) bool{
		"all":          func(*v1.Move) bool { return true },
		"node:node-1":  func(*v1.Move) bool { return true },
		"node:node-2":  func(*v1.Move) bool { return false },
		"pool:all":     func(m *v1.Move) bool { return m.GetService() != "webdav" },
		"pool:web":     func(m *v1.Move) bool { return m.GetService() == "webdav" },
		"service:imap": func(m *v1.Move) bool { return m.GetService() == "imap" },
		"region:a":     func(*v1.Move) bool { return true },
		"region:b":     func(*v1.Move) bool { return false },
		"zone:a1":      func(*v1.Move) bool { return true },
		"zone:b1":      func(*v1.Move) bool { return false },
	} {
		for name := range frozenMoves(nil) {
			b := regions(t)
			top := withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0)
			top.Pools = append(top.Pools, &v1.Pool{Name: "web", Services: []string{"webdav"}, Size: &v1.Pool_Count{Count: 1}})
			b.topology(top)
			b.mustDo(b.wave(drain("node-1", "jmap")))
			b.mustDo(freezeOf("f", scope, time.Hour))
			m := frozenMoves(b)[name]
			m.Cause = v1.Cause_CAUSE_REPAIR
			r := b.do(b.wave(m))
			if refused := len(r.GetParts()) == 1; refused != covers(m) || refused == r.GetChanged() {
				t.Errorf("%s while %s is frozen: %v", name, scope, r)
			}
			if covers(m) && r.GetParts()[0].GetMessage().GetCode() != reasons.Frozen {
				t.Errorf("it does not say so: %v", r)
			}
		}
	}
}

func TestAFreezeWhoseTimeHasPassedHoldsNothing(t *testing.T) {
	b := regions(t)
	b.mustDo(freezeOf("f", "all", time.Minute))
	b.part(b.wave(drain("node-1", "imap")), reasons.Frozen)
	b.now = b.now.Add(2 * time.Minute)
	if len(b.m.State().Freezes()) != 1 {
		t.Fatal("it is no longer kept: this test shows nothing")
	}
	b.mustDo(b.wave(drain("node-1", "imap")))
}
