package maintain

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/maintenance"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestARebootOnlyMovesForwardAndIsNeverSilent(t *testing.T) {
	waits := func(code string) *v1.Reason { return reasons.New(code, "node", "n", "service", "imap") }
	p := Progress{Left: func(string) string { return "2 sessions" }}
	var lines []string
	for i, e := range []*v1.MaintenanceNode{
		{Phase: maintenance.Draining},
		{Phase: maintenance.Draining, ReadyTime: timestamppb.Now()},
		{Phase: maintenance.Draining},
		{Phase: maintenance.Working},
		{Phase: maintenance.Returning, Waiting: waits(reasons.NotRebooted)},
		{Phase: maintenance.Returning, Waiting: waits(reasons.NodeSuspect)},
		{Phase: maintenance.Returning, Waiting: waits(reasons.NodeDown)},
		{Phase: maintenance.Baking, Waiting: waits(reasons.ServiceStarting)},
		{Phase: maintenance.Baking, ReadyTime: timestamppb.Now()},
		{Phase: maintenance.Done},
	} {
		e.Node = "n"
		m := &v1.Maintenance{Settings: &v1.MaintenanceSettings{Work: maintenance.Reboot}, Nodes: []*v1.MaintenanceNode{e}}
		lines = append(lines, p.Lines(m, "", time.Unix(int64(20*i), 0))...)
	}
	if diff := cmp.Diff([]string{
		"n: draining", "n: draining (40s so far): 2 sessions", "n: drained; the command runs", "n: rebooting", "n: rebooting (40s so far)",
		"n: undrained; it must stay ready for 0s", "n: done (1 of 1)",
	}, lines); diff != "" {
		t.Error(diff)
	}
}

func TestNodesThatOneFloorHoldsAreOneLine(t *testing.T) {
	m := &v1.Maintenance{Settings: &v1.MaintenanceSettings{MaxNodes: 1}}
	for _, node := range []string{"a", "b"} {
		why := reasons.With(reasons.New(reasons.NodeNotTaken, "node", node), reasons.New(reasons.FloorBroken, "service", "imap", "ready", "1", "floor", "2"))
		m.Nodes = append(m.Nodes, &v1.MaintenanceNode{Node: node, Phase: maintenance.Pending, Waiting: why})
	}
	if lines := new(Progress).Lines(m, "", time.Unix(0, 0)); len(lines) != 1 {
		t.Error(lines)
	}
}

func TestAnEmptyNodeSaysWhyItsWorkWaits(t *testing.T) {
	why := reasons.New(reasons.DoneNodeNotReady, "node", "m", "service", "imap")
	m := &v1.Maintenance{Nodes: []*v1.MaintenanceNode{{Node: "n", Phase: maintenance.Draining, ReadyTime: timestamppb.Now(), Waiting: why}}}
	if diff := cmp.Diff([]string{"n: draining: it is empty, and the work waits: " + reasons.Text(why)}, new(Progress).Lines(m, "", time.Unix(0, 0))); diff != "" {
		t.Error(diff)
	}
}

func TestTheBakeOfANodeWithoutServicesIsOneLine(t *testing.T) {
	var p Progress
	var lines []string
	idle := &v1.MaintenanceNode{Node: "n", Phase: maintenance.Baking, ReadyTime: timestamppb.Now(), Waiting: reasons.New(reasons.BakeTestsNothing, "node", "n")}
	// The leader looks at the node's services only after the phase has begun.
	for i, e := range []*v1.MaintenanceNode{{Node: "n", Phase: maintenance.Baking}, idle, idle, idle} {
		lines = append(lines, p.Lines(&v1.Maintenance{Nodes: []*v1.MaintenanceNode{e}}, "", time.Unix(int64(20*i), 0))...)
	}
	const step = "n: back; it has no service to test, and only waits 0s"
	if diff := cmp.Diff([]string{step, step + " (40s so far)"}, lines); diff != "" {
		t.Error(diff)
	}
}

// The leader takes one node, and only then removes the old waits of the others.
func TestAWaitThatHasEndedIsNotPrintedForTheNextNode(t *testing.T) {
	m := &v1.Maintenance{Settings: &v1.MaintenanceSettings{MaxNodes: 1}, Nodes: []*v1.MaintenanceNode{
		{Node: "a", Phase: maintenance.Draining},
		{Node: "b", Phase: maintenance.Pending, Waiting: reasons.New(reasons.DoneNodeNotReady, "node", "m", "service", "imap")},
	}}
	if diff := cmp.Diff([]string{"a: draining"}, new(Progress).Lines(m, "", time.Unix(0, 0))); diff != "" {
		t.Error(diff)
	}
}

func TestAResumedRunCountsTheFinishedNodesOnce(t *testing.T) {
	last := &v1.MaintenanceNode{Node: "c", Phase: maintenance.Draining}
	m := &v1.Maintenance{Nodes: []*v1.MaintenanceNode{{Node: "a", Phase: maintenance.Done}, {Node: "b", Phase: maintenance.Done}, last}}
	var p Progress
	lines := p.Lines(nil, "no leader", time.Unix(0, 0))
	lines = append(lines, p.Lines(m, "", time.Unix(1, 0))...)
	last.Phase = maintenance.Done
	lines = append(lines, p.Lines(m, "", time.Unix(2, 0))...)
	if diff := cmp.Diff([]string{"no leader", "done earlier: 2 of 3 nodes", "c: draining", "c: done (3 of 3)"}, lines); diff != "" {
		t.Error(diff)
	}
}
