package rollout

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestTheFirstReasonOfAWaitIsAMoveThatHasNotEnded(t *testing.T) {
	c := running(t, nodesOf(3), topologyOf(count("imap", 3, "imap")))
	c.adopt(moving(withFloor(topologyOf(only(count("imap", 1, "imap"), "node-3")), "imap", 1), 100))
	c.noFailures = false
	for id, state := range map[string]v1.ServiceState{"node-1": v1.ServiceState_SERVICE_STATE_DRAINED, "node-2": v1.ServiceState_SERVICE_STATE_DRAINING} {
		a := c.node(id).GetAssignments()[0]
		a.Wanted, a.ChangeTime, a.Revision = v1.Wanted_WANTED_DRAINING, stamp(c.now), c.rev
		c.node(id).Reports[0].State = state
	}
	step := c.expect("")
	mustWaitFor(t, step, reasons.ServiceDrained)
	if first := step.Waiting[0]; first.GetArgs()["node"] != "node-2" {
		t.Errorf("the wave waits for the drain on node-2, but its reasons are %q", reasons.Keys(step.Waiting))
	}
}
