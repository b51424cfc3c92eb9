package fsm

import (
	"testing"
	"time"

	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func (b *testMachine) backoff(id, service string) *v1.Backoff {
	for _, t := range b.m.State().Node(id).GetBackoffs() {
		if t.GetService() == service {
			return t
		}
	}
	return nil
}

// withoutFloors returns a machine with one node that can run imap and jmap. Both have
// a floor of 0.
func withoutFloors(t *testing.T) *testMachine {
	b := initialised(t)
	b.topology(withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0))
	b.register("node-1", claims("imap", "jmap"))
	return b
}

// fail starts imap on node-1 and reports that it fails. Then it ends the
// service with the given move.
func (b *testMachine) fail(end func(string, string) *v1.Move) {
	b.t.Helper()
	b.mustDo(b.wave(start("node-1", "imap")))
	report := b.reports("node-1", failing, "imap")
	report.Reports[0].Detail = "port 143 is taken"
	b.mustDo(report)
	b.mustDo(b.wave(end("node-1", "imap")))
}

func TestAServiceThatIsGivenUpWhileItFailsIsABackoffOfItsNode(t *testing.T) {
	b := withoutFloors(t)
	b.fail(stop)
	first := b.backoff("node-1", "imap")
	if first.GetFailures() != 1 || !first.GetLastFailureTime().AsTime().Equal(b.now.Add(-time.Second)) || !quotesDetail(first.GetReason(), reasons.ServiceFails, "port 143 is taken") {
		t.Fatalf("backoff: %v", first)
	}
	b.fail(drain)
	if again := b.backoff("node-1", "imap"); again.GetFailures() != 2 || !again.GetLastFailureTime().AsTime().After(first.GetLastFailureTime().AsTime()) {
		t.Fatalf("backoff: %v", again)
	}
	// The stop after a drain does not count as another failure.
	b.mustDo(b.reports("node-1", failing, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	if again := b.backoff("node-1", "imap"); again.GetFailures() != 2 {
		t.Fatalf("backoff: %v", again)
	}
	b.serve("node-1", "imap")
	if got := b.backoff("node-1", "imap"); got != nil {
		t.Fatalf("it became ready, and is a backoff: %v", got)
	}
}

func TestOnlyWhatHadTimeToWorkAndDidNotIsABackoff(t *testing.T) {
	b := withoutFloors(t)
	b.serve("node-1", "imap")
	b.mustDo(b.wave(drain("node-1", "imap")))
	b.mustDo(b.reports("node-1", drained, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	b.mustDo(b.wave(start("node-1", "imap")))
	b.mustDo(b.reports("node-1", starting, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	if got := b.m.State().Node("node-1").GetBackoffs(); len(got) != 0 {
		t.Fatalf("backoffs: %v", got)
	}
	b.mustDo(b.wave(start("node-1", "imap")))
	b.mustDo(b.reports("node-1", starting, "imap"))
	b.now = b.now.Add(node.StartDeadline)
	b.mustDo(b.wave(stop("node-1", "imap")))
	if got := b.backoff("node-1", "imap"); got.GetFailures() != 1 || got.GetReason().GetCode() != reasons.ServiceStartLate {
		t.Fatalf("backoff: %v", got)
	}
	// If the node is down, it is not known whether the service failed.
	b.mustDo(b.wave(start("node-1", "jmap")))
	b.mustDo(b.reports("node-1", failing, "jmap"))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(b.wave(stop("node-1", "jmap")))
	if got := b.backoff("node-1", "jmap"); got != nil {
		t.Fatalf("backoff: %v", got)
	}
}

func TestAnOperatorsCommandEndsBackoffs(t *testing.T) {
	for name, word := range map[string]func(b *testMachine){
		"uncordon": func(b *testMachine) { b.mustDo(&storev1.CordonNode{Id: "node-1"}) },
		"undrain": func(b *testMachine) {
			b.mustDo(drainOf("node-1", -1))
			if b.backoff("node-1", "imap") == nil {
				b.t.Fatal("a drain ended it")
			}
			b.mustDo(&storev1.DrainNode{Id: "node-1"})
		},
		"update": func(b *testMachine) { b.mustDo(&storev1.UpdateNode{Id: "node-1", Zone: new("z")}) },
		"a new agent": func(b *testMachine) {
			b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
			b.mustDo(&storev1.RegisterNode{Id: "node-1", Instance: "new", Claims: claims("imap")})
		},
	} {
		b := withoutFloors(t)
		b.fail(stop)
		b.mustDo(&storev1.CordonNode{Id: "node-1", Cordoned: true})
		if b.backoff("node-1", "imap") == nil {
			t.Fatal("a cordon ended it")
		}
		b.mustDo(&storev1.CordonNode{Id: "node-1"})
		b.fail(stop)
		word(b)
		if got := b.backoff("node-1", "imap"); got != nil {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAReturnCountsFromDownButNotFromSuspect(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	node := func() *v1.Node { return b.m.State().Node("node-1") }
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_UP))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	b.register("node-1", claims("imap"))
	if node().GetFlaps() != 0 || node().GetReturnTime() != nil {
		t.Fatalf("a blip counts: %v", node())
	}
	for i, back := range []func(){
		func() { b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_UP)) },
		func() { b.register("node-1", claims("imap")) },
		func() { b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT)) },
	} {
		b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
		back()
		if int(node().GetFlaps()) != i+1 || !node().GetReturnTime().AsTime().Equal(b.now.Add(-time.Second)) {
			t.Fatalf("return %d: %d flaps, returned at %v", i+1, node().GetFlaps(), node().GetReturnTime())
		}
	}
	b.now = b.now.Add(time.Hour + time.Minute)
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_UP))
	if node().GetFlaps() != 1 {
		t.Fatalf("after an hour up: %d flaps", node().GetFlaps())
	}
}
