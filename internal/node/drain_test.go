package node

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

// Regression test: a node was reported as drained while its Postfix still had an
// accepted message.
func TestANodeWithAQueuedMessageIsNotDrained(t *testing.T) {
	n := &v1.Node{
		Id: "mail-2", Settings: &v1.NodeSettings{Drain: &v1.NodeDrain{}},
		Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "smtp-inbound", Daemon: "postfix"}, {Name: "smtp-outbound", Daemon: "postfix"}}},
	}
	for _, service := range []string{"smtp-inbound", "smtp-outbound"} {
		n.Reports = append(n.Reports, &v1.ServiceReport{Service: service, State: v1.ServiceState_SERVICE_STATE_DRAINING, QueuedMessages: new(uint32(1))})
	}
	if left := Ending(n); Drained(n) || left.Queued != 1 || left.None() {
		t.Errorf("drained %v, and left is %v", Drained(n), left)
	}
	// If the count failed, the queue may not be empty.
	n.Claims.Services[0].LocalQueue = true
	for _, r := range n.Reports {
		r.QueuedMessages = nil
	}
	if Drained(n) {
		t.Error("nobody could count its queue, and it is drained")
	}
	for _, r := range n.Reports {
		r.State, r.QueuedMessages = v1.ServiceState_SERVICE_STATE_DRAINED, nil
	}
	if !Drained(n) {
		t.Error("nothing is left, and it is not drained")
	}
}
