package leader

import (
	"testing"
	"time"

	"roster/fsm"
	"roster/fsm/topology"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// A leader of 0.3.0 writes the first wave as the entry after its topology.
func TestAFirstWaveFailsWithItsTopology(t *testing.T) {
	h := newHarness(t)
	h.Register("node-1", "imap")
	h.Apply(two)
	for _, refusal := range []string{"", reasons.ChangedWhilePlanning} { // only the first one follows the topology
		first := &storev1.MoveAssignments{TopologyRevision: 1, WithTopology: true}
		result, err := h.Write(&storev1.Envelope{Caller: "roster://test/member/m1", Command: fsm.Command(first)})
		if err != nil || result.GetRefusal().GetReason().GetCode() != refusal {
			t.Errorf("got %v, %v; want the refusal %q", result, err, refusal)
		}
	}
}

func TestAPreviewLeavesLaterStatesAlone(t *testing.T) {
	h := newHarness(t)
	h.Register("node-1", "imap")
	old := h.Machine.State()
	h.Register("node-2", "imap")
	top, err := topology.Parse("test.yaml", []byte(two))
	if err != nil {
		t.Fatal(err)
	}
	next := old.Preview(&storev1.Envelope{Command: fsm.Command(&storev1.ApplyTopology{Topology: top})}, time.Now())
	if next.Revision(1) == nil || old.Revision(1) != nil || len(h.Events(fsm.EventTopologyApplied)) > 0 {
		t.Error("the topology must be in the preview, and only there")
	}
}
