package health

import (
	"slices"
	"testing"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAnyTargetIsAdvisedOnlyForMessagesThatNoOtherNodeMayHave(t *testing.T) {
	for queued, want := range map[uint32][]string{4: {reasons.QueueStays}, 5: {reasons.QueueStays, reasons.QueueMayMove}} {
		n := &v1.Node{
			State:   v1.NodeState_NODE_STATE_UP,
			Reports: []*v1.ServiceReport{{Service: "smtp-outbound", QueuedMessages: &queued}},
			Daemons: []*v1.DaemonReport{{MovesQueue: true, Queue: &v1.QueueSummary{Unconfirmed: []*v1.QueueStay{{Cause: "unconfirmed", Messages: 4}}}}},
		}
		if got := slice.Map(QueueFixes(n), (*v1.Reason).GetCode); !slices.Equal(got, want) {
			t.Errorf("with %d messages: %v", queued, got)
		}
	}
}
