package rollout

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPeerThatFailsItsTestHoldsAMaintenanceAlsoAboveTheFloor(t *testing.T) {
	serving := func(id string) *v1.Node {
		return &v1.Node{
			Id: id, State: v1.NodeState_NODE_STATE_UP,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap"}}},
			Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}},
			Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
		}
	}
	for _, c := range []struct {
		name  string
		drain *v1.NodeDrain
		floor uint32
		want  string
	}{
		{"an operator's drain above the floor", &v1.NodeDrain{}, 1, ""},
		{"an operator's drain at the floor", &v1.NodeDrain{}, 2, reasons.ProofFailed},
		{"a maintenance", &v1.NodeDrain{Maintenance: 1}, 1, reasons.ProofFailed},
		{"both", &v1.NodeDrain{Maintenance: 1, OutlastsMaintenance: true}, 1, ""},
	} {
		leaving, broken := serving("a"), serving("b")
		leaving.Settings = &v1.NodeSettings{Drain: c.drain}
		broken.Unproven = []*v1.Unproven{{Service: "imap", AwaitsTest: true, Failure: &v1.Reason{}}}
		topology := &v1.Topology{Services: []*v1.Service{{Name: "imap", Floor: &c.floor}}}
		p := Proofs{Nodes: []*v1.Node{leaving, broken, serving("c")}, Topology: topology}
		if got := p.Holds(leaving).GetCode(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
