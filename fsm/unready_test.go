package fsm

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func (b *testMachine) unready(id, service string, want time.Time) {
	b.t.Helper()
	a := node.Assignment(b.m.State().Node(id), service)
	if got := a.GetUnreadyTime(); (got == nil) != want.IsZero() || got != nil && !got.AsTime().Equal(want) {
		b.t.Fatalf("%s on %s is not ready since %v, want %v", service, id, got.AsTime(), want)
	}
}

// last returns the time of the last command.
func (b *testMachine) last() time.Time { return b.now.Add(-time.Second) }

// reportStarting reports that a service is starting, with the current time as the time
// of the change.
func (b *testMachine) reportStarting(id, service string) {
	report := b.reports(id, starting, service)
	report.Reports[0].ChangeTime = timestamppb.New(b.now)
	b.mustDo(report)
}

func TestAServiceThatWasReadyIsNotSinceItStoppedHoweverOftenItsAgentStartsIt(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	b.unready("node-1", "imap", time.Time{})
	b.reportStarting("node-1", "imap")
	crashed := b.last()
	for range 5 {
		b.now = b.now.Add(7 * time.Second)
		b.reportStarting("node-1", "imap")
		b.mustDo(b.reports("node-1", failing, "imap"))
		b.unready("node-1", "imap", crashed)
	}
	b.mustDo(b.reports("node-1", serving, "imap"))
	b.unready("node-1", "imap", time.Time{})
	b.reportStarting("node-1", "imap")
	b.unready("node-1", "imap", b.last())
	b.unready("node-2", "imap", time.Time{})
	// If a service was never ready, its unready time is not set.
	b.register("node-3", claims("imap"))
	b.mustDo(b.wave(start("node-3", "imap")))
	b.reportStarting("node-3", "imap")
	b.unready("node-3", "imap", time.Time{})
}

func TestItStaysKnownSinceWhenAServiceIsNotReadyWhereItsSlotChanges(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	b.reportStarting("node-1", "imap")
	crashed := b.last()
	b.mustDo(b.wave(poolChange("node-1", "imap", "all", true)))
	b.unready("node-1", "imap", crashed)
}

func TestANodeThatComesBackStartsItsServicesAnew(t *testing.T) {
	b := served(t, claims("imap"), "imap")
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_DOWN))
	b.now = b.now.Add(time.Hour)
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_UP))
	b.unready("node-1", "imap", b.last())
	n := b.m.State().Node("node-1")
	policy := b.m.State().Effective().GetPolicy()
	if health.Lost(n, "imap", policy, b.last().Add(node.StartDeadline-1)) || !health.Lost(n, "imap", policy, b.last().Add(node.StartDeadline)) {
		t.Error("it is not given the time of a start")
	}
}

func TestARestartThatRosterOrderedIsNoted(t *testing.T) {
	b := initialised(t)
	b.topology(withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0))
	b.register("node-1", grouped("imap", "jmap"))
	b.serve("node-1", "imap")
	b.mustDo(b.wave(start("node-1", "jmap")))
	moved := b.last()
	b.unready("node-1", "imap", moved)
	n := b.m.State().Node("node-1")
	if at := node.Assignment(n, "imap").GetRestartTime(); !at.AsTime().Equal(moved) || node.Assignment(n, "jmap").GetRestartTime() != nil {
		t.Fatalf("the restart is not noted: %v", n.GetAssignments())
	}
	policy := b.m.State().Effective().GetPolicy()
	if health.Lost(n, "imap", policy, moved.Add(node.StartDeadline-1)) || !health.Lost(n, "imap", policy, moved.Add(node.StartDeadline)) {
		t.Error("it is not given the time of a start")
	}
}

func TestAServiceThatIsGivenUpWhileItCrashesIsABackoffOfItsNode(t *testing.T) {
	b := withoutFloors(t)
	b.serve("node-1", "imap")
	for range 4 {
		b.reportStarting("node-1", "imap")
		b.now = b.now.Add(5 * time.Second)
	}
	b.reportStarting("node-1", "imap")
	b.mustDo(b.wave(stop("node-1", "imap")))
	if got := b.backoff("node-1", "imap"); got.GetFailures() != 1 || reasons.Key(got.GetReason()) != "SERVICE_NOT_READY node=node-1 service=imap since=2026-03-01T12:00:05Z" {
		t.Fatalf("backoff: %v", got)
	}
}
