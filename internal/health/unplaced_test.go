package health

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAnUnplacedNodeDoesNotTakeOverPush(t *testing.T) {
	sender := func(id, pool string) *v1.Node {
		return &v1.Node{
			Id: id, State: v1.NodeState_NODE_STATE_UP,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "push", Task: true, Storage: "db"}}},
			Assignments: []*v1.Assignment{{Service: "push", Pool: pool, Wanted: v1.Wanted_WANTED_SERVING}},
			Reports:     []*v1.ServiceReport{{Service: "push", State: v1.ServiceState_SERVICE_STATE_SERVING}},
		}
	}
	observer, placed := sender("a", ""), sender("b", "push")
	observer.Mode, observer.NeedsPool = v1.AgentMode_AGENT_MODE_OBSERVE, true
	senders := func() []*v1.Node { return PushSenders([]*v1.Node{observer, placed}) }
	if got := StandbyTasks(placed, senders); len(got) > 0 {
		t.Errorf("the node of the pool gives up %v", got)
	}
}
