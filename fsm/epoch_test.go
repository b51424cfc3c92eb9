package fsm

import (
	"math"
	"strings"
	"testing"

	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// restoredCluster returns a cluster of two nodes that serve imap with a floor of 0. It
// was restored from a backup in which node-1 was draining imap.
func restoredCluster(t *testing.T) *testMachine {
	b := initialised(t)
	b.topology(withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0))
	for _, id := range []string{"node-1", "node-2"} {
		b.register(id, claims("imap", "jmap"))
		b.serve(id, "imap")
	}
	b.mustDo(b.wave(drain("node-1", "imap")))
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 5, Reason: reasons.Quote("restored from Monday")})
	return b
}

func TestARaisedEpochAsksEveryNodeFirst(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	epoch := b.m.State().Cluster().GetEpoch()
	b.refuse(reasons.StaleEpoch, &storev1.RaiseEpoch{Epoch: epoch})
	b.refuse(reasons.Invalid, &storev1.RaiseEpoch{Epoch: math.MaxUint64})
	b.refuse(reasons.Invalid, &storev1.RaiseEpoch{Epoch: epoch + 1, Reason: reasons.Quote(strings.Repeat("a", maxText+1))})
	r := b.mustDo(&storev1.RaiseEpoch{Epoch: epoch + 1, Reason: reasons.Quote("restored from Monday")})
	s := b.m.State()
	if s.Cluster().GetEpoch() != epoch+1 || r.GetEpoch() != epoch+1 || s.unconfirmed != 2 {
		t.Fatalf("cluster %v, result %v, %d unconfirmed", s.Cluster(), r, s.unconfirmed)
	}
	for _, n := range s.Nodes() {
		if !n.GetUnconfirmed() || len(n.GetAssignments()) != 1 {
			t.Errorf("node: %v", n)
		}
	}
	if e := b.wantEvent(EventEpochRaised, nil); !quotes(e.GetReason(), "restored from Monday") {
		t.Fatalf("event: %v", e)
	}
}

// Nobody knows whether an agent of the backup still runs. It may have restarted since, or
// may need a new certificate.
func TestAnAgentJoinsAndRegistersAtOnceAfterARestore(t *testing.T) {
	b := initialised(t)
	b.mustDo(agentAt("first", "10.0.0.1"))
	b.mustDo(tokenFor(v1.TokenKind_TOKEN_KIND_AGENT, 1, 1))
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
	b.mustDo(use(v1.TokenKind_TOKEN_KIND_AGENT, 1, "node-1"))
	b.mustDo(agentAt("restarted", "10.0.0.2"))
	b.mustDo(b.reports("node-1", serving, "imap"))
	b.refuse(reasons.NodeInUse, agentAt("copy", "10.0.0.3"))
}

func TestNothingIsStoppedOnAnUnconfirmedNode(t *testing.T) {
	b := restoredCluster(t)
	for name, m := range map[string]*v1.Move{
		"stop": stop("node-1", "imap"), "drain": drain("node-2", "imap"), "undrain": undrain("node-1", "imap"), "start": start("node-2", "jmap"),
	} {
		t.Log(name)
		b.part(b.wave(m), reasons.NodeUnconfirmed)
	}
}

// A service must not stop on one node because of another node that has not
// reported since the restore.
func TestAnUnconfirmedNodeAllowsNoStopElsewhere(t *testing.T) {
	b := restoredCluster(t)
	report := b.reports("node-1", serving, "imap")
	b.mustDo(report)
	b.part(b.wave(drain("node-1", "imap")), reasons.CountUncertain, "on=node-2")
	b.mustDo(b.reports("node-2", serving, "imap"))
	b.mustDo(b.wave(drain("node-1", "imap")))
}

func TestAServiceThatStartsAtARestoreJoinsTheSet(t *testing.T) {
	b := restoredCluster(t)
	b.mustDo(b.reports("node-1", v1.ServiceState_SERVICE_STATE_STARTING, "imap", "jmap"))
	n := b.m.State().Node("node-1")
	if jmap := node.Assignment(n, "jmap"); jmap.GetWanted() != v1.Wanted_WANTED_SERVING || !jmap.GetStandIn() || node.CountsForFloor(n, "jmap") {
		t.Errorf("node: %v", n)
	}
}

func TestWhatANodeReallyServesJoinsItsSetAndNothingLeavesIt(t *testing.T) {
	b := restoredCluster(t)
	// After the backup, node-1 continued to serve, started jmap and received
	// many sets.
	report := b.reports("node-1", serving, "imap", "jmap")
	report.ReportedGeneration = 900
	b.mustDo(report)
	n := b.m.State().Node("node-1")
	if n.GetUnconfirmed() || n.GetGeneration() <= 900 || b.m.State().unconfirmed != 1 {
		t.Fatalf("node: %v", n)
	}
	imap, jmap := node.Assignment(n, "imap"), node.Assignment(n, "jmap")
	if imap.GetWanted() != v1.Wanted_WANTED_SERVING || imap.GetStandIn() || imap.GetPool() != "all" {
		t.Errorf("what it serves would be stopped: %v", imap)
	}
	if jmap.GetWanted() != v1.Wanted_WANTED_SERVING || !jmap.GetStandIn() || jmap.GetPool() != "" || jmap.GetReason().GetCode() != reasons.ServedAtRestore {
		t.Errorf("what it serves beside its set: %v", jmap)
	}
	if !node.CountsForFloor(n, "imap") || !node.CountsForFloor(n, "jmap") {
		t.Error("what serves does not count")
	}
	b.wantEvent(EventNodeConfirmed, nil)
	// A service that node-2 no longer serves stays assigned, so it starts
	// again.
	b.mustDo(b.reports("node-2", v1.ServiceState_SERVICE_STATE_STOPPED, "imap"))
	if n := b.m.State().Node("node-2"); node.Assignment(n, "imap").GetWanted() != v1.Wanted_WANTED_SERVING || n.GetUnconfirmed() {
		t.Errorf("node: %v", n)
	}
	// Later reports do not change the set in this way.
	generation := n.GetGeneration()
	b.mustDo(b.reports("node-1", serving, "imap", "jmap"))
	if got := b.m.State().Node("node-1"); got.GetGeneration() != generation || len(got.GetAssignments()) != 2 {
		t.Errorf("node: %v", got)
	}
	// The next set has a higher generation than all sets that the agent ever
	// held.
	b.mustDo(b.wave(drain("node-1", "jmap")))
}

// An agent that registered after the backup must not get an empty set.
func TestANewNodeWhoseAgentHoldsASetIsAskedFirst(t *testing.T) {
	b := restoredCluster(t)
	b.mustDo(&storev1.RegisterNode{Id: "node-3", Instance: "i", Claims: claims("imap"), ReportedGeneration: 12})
	if n := b.m.State().Node("node-3"); !n.GetUnconfirmed() {
		t.Fatalf("node: %v", n)
	}
	report := b.reports("node-3", serving, "imap")
	report.ReportedGeneration = 12
	b.mustDo(report)
	if n := b.m.State().Node("node-3"); n.GetUnconfirmed() || !node.Assignment(n, "imap").GetStandIn() || n.GetGeneration() <= 12 {
		t.Fatalf("node: %v", n)
	}
	// An agent in observe mode gets no set, so nothing is added without a slot.
	seen := observing("imap")
	b.mustDo(&storev1.RegisterNode{Id: "node-5", Instance: "i", Claims: seen, ReportedGeneration: 12})
	report = b.reports("node-5", serving, "imap")
	report.ReportedGeneration = 12
	b.mustDo(report)
	if n := b.m.State().Node("node-5"); n.GetUnconfirmed() || node.Assignment(n, "imap").GetStandIn() || node.Assignment(n, "imap").GetPool() != "imap" {
		t.Fatalf("node: %v", n)
	}
	b.register("node-4", claims("imap"))
	if b.m.State().Node("node-4").GetUnconfirmed() {
		t.Fatal("an agent that never held a set is asked")
	}
	b.mustDo(&storev1.RemoveNode{Id: "node-2", Force: true})
	if b.m.State().unconfirmed != 1 {
		t.Fatalf("%d unconfirmed", b.m.State().unconfirmed)
	}
}
