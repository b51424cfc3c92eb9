package node_test

import (
	"testing"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestAHostIsEmptyOnlyWithoutServicesMailAndUsers(t *testing.T) {
	listed := func(q *v1.QueueSummary) func(*v1.Node) {
		return func(n *v1.Node) { n.Daemons[0].Queue = q }
	}
	for name, c := range map[string]struct {
		change func(*v1.Node)
		empty  bool
	}{
		"nothing is left": {func(*v1.Node) {}, true},
		"it is down":      {func(n *v1.Node) { n.State = v1.NodeState_NODE_STATE_DOWN }, true},
		"a shared queue": {func(n *v1.Node) {
			n.Claims.Services[0].LocalQueue, n.Daemons[0].Queue = false, &v1.QueueSummary{Messages: 9}
		}, true},
		"it is not drained": {func(n *v1.Node) { n.Settings = nil }, false},
		"a service":         {func(n *v1.Node) { n.Assignments = []*v1.Assignment{{Service: node.Outbound}} }, false},
		"queued mail":       {func(n *v1.Node) { n.Reports[0].QueuedMessages = new(uint32(1)) }, false},
		"held mail":         {listed(&v1.QueueSummary{Messages: 1, Held: 1}), false},
		"unconfirmed mail":  {listed(&v1.QueueSummary{Messages: 1, Held: 1, Unconfirmed: []*v1.QueueStay{{Messages: 1}}}), false},
		"an unknown count": {func(n *v1.Node) {
			n.Reports[0].State, n.Reports[0].QueuedMessages = v1.ServiceState_SERVICE_STATE_DRAINING, nil
		}, false},
		"users":          {func(n *v1.Node) { n.UserGroups = 1 }, false},
		"its agent lags": {func(n *v1.Node) { n.Generation++ }, false},
		"it is suspect":  {func(n *v1.Node) { n.State = v1.NodeState_NODE_STATE_SUSPECT }, false},
	} {
		n := &v1.Node{
			Id: "mail-1", State: v1.NodeState_NODE_STATE_UP, Settings: &v1.NodeSettings{Drain: &v1.NodeDrain{}},
			Claims:  &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: node.Outbound, Daemon: "postfix", LocalQueue: true}}},
			Daemons: []*v1.DaemonReport{{Name: "postfix"}},
			Reports: []*v1.ServiceReport{{Service: node.Outbound, State: v1.ServiceState_SERVICE_STATE_STOPPED, QueuedMessages: new(uint32(0))}},
		}
		if c.change(n); (node.NotEmpty(n) == nil) != c.empty {
			t.Errorf("%s: %v", name, node.NotEmpty(n))
		}
	}
}
