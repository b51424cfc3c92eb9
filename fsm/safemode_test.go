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

func enterSafeMode(silent uint32, slow bool, names ...string) *storev1.SetNodeStates {
	return &storev1.SetNodeStates{SafeMode: &storev1.SafeModeChange{SafeMode: &v1.SafeMode{
		SilentNodeCount: silent, RegisteredNodeCount: 10, Slow: slow, SilentNodes: names, Reason: reasons.Quote("they are of three zones"),
	}}}
}

func exitSafeMode(reason string) *storev1.SetNodeStates {
	return &storev1.SetNodeStates{SafeMode: &storev1.SafeModeChange{Reason: reasons.Quote(reason)}}
}

func TestSafeModeBeginsChangesAndEnds(t *testing.T) {
	b := initialised(t)
	b.nodes(3)
	both := enterSafeMode(4, false, "node-1")
	both.Changes = b.state("node-1", v1.NodeState_NODE_STATE_DOWN).GetChanges()
	b.mustDo(both)
	s := b.m.State()
	began := s.SafeMode().GetStartTime()
	if s.SafeMode() == nil || s.SafeMode().GetSilentNodeCount() != 4 || s.Node("node-1").GetState() != v1.NodeState_NODE_STATE_DOWN {
		t.Fatalf("safe mode %v, node %v", s.SafeMode(), s.Node("node-1"))
	}
	if e := b.wantEvent(EventSafeModeEntered, nil); reasons.Text(e.GetReason()) == "" || e.GetMessage().GetCode() != reasons.SafeModeEntered {
		t.Fatalf("event: %v", e)
	}
	events := len(b.kinds())
	if r := b.mustDo(enterSafeMode(4, false, "node-1")); r.GetChanged() {
		t.Fatal("the same decision again changed something")
	}
	b.mustDo(enterSafeMode(5, false, "node-1", "node-2"))
	if h := b.m.State().SafeMode(); h.GetSilentNodeCount() != 5 || !h.GetStartTime().AsTime().Equal(began.AsTime()) || len(b.kinds()) != events {
		t.Fatalf("safe mode %v, events %v", h, b.kinds())
	}
	b.mustDo(enterSafeMode(5, true, "node-1", "node-2"))
	b.wantEvent(EventSafeModeChanged, nil)
	b.mustDo(exitSafeMode("they were heard"))
	if e := b.wantEvent(EventSafeModeExited, nil); b.m.State().SafeMode() != nil || !quotes(e.GetReason(), "they were heard") {
		t.Fatalf("event: %v", e)
	}
	if r := b.mustDo(exitSafeMode("again")); r.GetChanged() {
		t.Fatal("safe mode ended twice")
	}
	if r := b.mustDo(&storev1.SetNodeStates{}); r.GetChanged() || b.m.State().SafeMode() != nil {
		t.Fatal("no decision changed something")
	}
}

func TestSafeModeIsKeptWithinBounds(t *testing.T) {
	b := initialised(t)
	var names []string
	for i := range 300 {
		names = append(names, fmt.Sprintf("node-%d", i))
	}
	c := enterSafeMode(300, false, names...)
	c.SafeMode.SafeMode.Reason = reasons.Quote(strings.Repeat("a", maxReason))
	b.mustDo(c)
	if h := b.m.State().SafeMode(); len(h.GetSilentNodes()) != maxSilent || len(quotedText(h.GetReason())) != maxText {
		t.Fatalf("%d names, a reason of %d bytes", len(h.GetSilentNodes()), len(quotedText(h.GetReason())))
	}
}

func TestAnOverrideEndsAndPreventsSafeMode(t *testing.T) {
	b := initialised(t)
	b.mustDo(enterSafeMode(4, false))
	b.mustDo(&storev1.ExitSafeMode{Reason: "the room burns", Duration: durationpb.New(10 * time.Minute)})
	o := b.m.State().SafeModeOverride()
	if b.m.State().SafeMode() != nil || o.GetActor() != operator || !quotes(o.GetReason(), "the room burns") {
		t.Fatalf("safe mode %v, override %v", b.m.State().SafeMode(), o)
	}
	b.wantEvent(EventSafeModeOverridden, nil)
	b.wantEvent(EventSafeModeExited, nil)
	if r := b.do(enterSafeMode(5, false)); len(r.GetParts()) != 1 || r.GetChanged() || b.m.State().SafeMode() != nil {
		t.Fatalf("safe mode began though an operator had ended it: %v", r)
	}
	b.now = b.now.Add(11 * time.Minute)
	b.mustDo(enterSafeMode(5, false))
	if b.m.State().SafeMode() == nil {
		t.Fatal("an override that ended prevents safe mode")
	}
	b.mustDo(&storev1.ExitSafeMode{Reason: "again"})
	if got := b.m.State().SafeModeOverride().GetExpireTime().AsTime().Sub(b.now); got > time.Hour || got < 59*time.Minute {
		t.Fatalf("by default it lasts %s", got)
	}
}

func TestBadOverridesAreRefused(t *testing.T) {
	b := initialised(t)
	for name, c := range map[string]*storev1.ExitSafeMode{
		"no reason":  {Duration: durationpb.New(time.Hour)},
		"too long":   {Reason: "r", Duration: durationpb.New(25 * time.Hour)},
		"too short":  {Reason: "r", Duration: durationpb.New(time.Millisecond)},
		"negative":   {Reason: "r", Duration: durationpb.New(-time.Hour)},
		"no time":    {Reason: "r", ExpireTime: &timestamppb.Timestamp{Nanos: -5}},
		"past":       {Reason: "r", ExpireTime: timestamppb.New(began.Add(-time.Hour))},
		"far future": {Reason: "r", ExpireTime: timestamppb.New(began.Add(48 * time.Hour))},
	} {
		t.Log(name)
		b.refuse(reasons.Invalid, c)
	}
}
