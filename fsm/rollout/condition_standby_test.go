package rollout

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestTheSenderOfPushStaysUntilABetterNodeHasLeftItsStandby(t *testing.T) {
	holder := func(id string, standIn, standby bool) *task {
		n := &v1.Node{
			Id: id, State: v1.NodeState_NODE_STATE_UP,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "push", Task: true}}},
			Assignments: []*v1.Assignment{{Service: "push", Wanted: v1.Wanted_WANTED_SERVING, StandIn: standIn}},
			Reports:     []*v1.ServiceReport{{Service: "push", State: v1.ServiceState_SERVICE_STATE_SERVING, Standby: standby}},
		}
		return &task{host: &host{Node: n}, service: "push", report: n.GetReports()[0], phase: ready}
	}
	for _, c := range []struct{ standsIn, standby, waits bool }{{true, true, true}, {true, false, false}, {false, true, false}} {
		sender, other := holder("a", c.standsIn, false), holder("b", false, c.standby)
		f := &facts{wanted: map[string][]*task{"push": {other}}}
		f.Nodes = []*v1.Node{sender.host.Node, other.host.Node}
		drain := change{task: sender, action: &action{kind: v1.Action_ACTION_DRAIN}, lost: []*task{sender}}
		if got := standbyTakesOver(&wave{facts: f}).check(drain); (got != nil) != c.waits {
			t.Errorf("%+v: the refusal is %v", c, got)
		}
	}
}
