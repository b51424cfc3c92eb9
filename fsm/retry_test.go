package fsm

import (
	"testing"

	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestWhatFailedIsTriedAgainWhenTheOperatorSaysSo(t *testing.T) {
	b := initialised(t)
	b.topology(withFloor(unified("imap", "jmap"), "imap", 0))
	b.nodes(2)
	b.serve("node-1", "imap", "jmap")
	b.refuse(reasons.NothingFailed, &storev1.RetryNode{Id: "node-1"})
	b.refuse(reasons.NothingFailed, &storev1.RetryNode{Id: "node-1", Service: "jmap"})
	b.refuse(reasons.NoNode, &storev1.RetryNode{Id: "node-9"})

	b.mustDo(b.reports("node-1", failing, "imap"))
	before := b.m.State().Node("node-1").GetGeneration()
	b.mustDo(&storev1.RetryNode{Id: "node-1", Service: "imap"})
	n := b.m.State().Node("node-1")
	if n.GetGeneration() != before+1 || node.Assignment(n, "imap").GetRetryTime() == nil || node.Assignment(n, "jmap").GetRetryTime() != nil {
		t.Errorf("its agent is told %v", n)
	}

	// Its agent is already trying again.
	b.mustDo(b.reports("node-1", starting, "imap"))
	b.mustDo(&storev1.RetryNode{Id: "node-1", Service: "imap"})

	// The service is removed because it fails. After the retry, it may start
	// there again at once.
	b.mustDo(b.reports("node-1", failing, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	if _, barred := health.BackoffUntil(b.m.State().Node("node-1"), "imap", b.m.State().Time()); !barred {
		t.Fatal("there is no backoff")
	}
	b.mustDo(&storev1.RetryNode{Id: "node-1"})
	if left := b.m.State().Node("node-1").GetBackoffs(); len(left) > 0 {
		t.Errorf("the backoff goes on: %v", left)
	}
}

func TestARetryReachesACheckWithoutAResult(t *testing.T) {
	b := initialised(t)
	b.topology(withFloor(unified("imap"), "imap", 0))
	b.nodes(1)
	b.serve("node-1", "imap")
	report := b.reports("node-1", serving, "imap")
	report.Reports[0].Notices = []*v1.Notice{{Code: "HEALTH_UNKNOWN", Text: "login refused", Unknown: v1.Observed_OBSERVED_HEALTH}}
	b.mustDo(report)
	b.mustDo(&storev1.RetryNode{Id: "node-1"})
	if n := b.m.State().Node("node-1"); node.Assignment(n, "imap").GetRetryTime() == nil || !node.CountsForFloor(n, "imap") {
		t.Errorf("its agent is told %v", n)
	}
}

func TestARetryForgetsThatTheClientsOfASpareHaveFailed(t *testing.T) {
	b := initialised(t)
	b.nodes(1)
	failed := []*v1.Unproven{{Service: "imap", Failure: reasons.Quote("their sessions end with an error")}}
	b.mustDo(&storev1.SetUnproven{Node: "node-1", NodeIndex: b.m.State().Node("node-1").GetIndex(), Unproven: failed})
	b.mustDo(&storev1.RetryNode{Id: "node-1"})
	if u := health.UnprovenOf(b.m.State().Node("node-1"), "imap"); u == nil || node.FailedClients(u) {
		t.Errorf("it must be unproven, without a failure: %v", u)
	}
	b.refuse(reasons.NothingFailed, &storev1.RetryNode{Id: "node-1"})
}
