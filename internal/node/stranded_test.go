package node

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestMailIsStrandedOnlyOnANodeThatIsDown(t *testing.T) {
	n := &v1.Node{Id: "mx-1", State: v1.NodeState_NODE_STATE_UP, Reports: []*v1.ServiceReport{
		{Service: "smtp-inbound", State: v1.ServiceState_SERVICE_STATE_STOPPED, QueuedMessages: new(uint32(3))},
	}}
	if why := Stranded(n); why != nil {
		t.Errorf("up: %v", why)
	}
	n.State = v1.NodeState_NODE_STATE_DOWN
	if why := Stranded(n); why.GetArgs()["messages"] != "3" {
		t.Errorf("down: %v", why)
	}
}
