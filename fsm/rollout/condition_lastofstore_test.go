package rollout

import (
	"testing"
	"time"

	"roster/internal/node"
)

func TestAStandInStaysWhileItIsTheLastNodeOfItsStore(t *testing.T) {
	for _, row := range []struct{ standIn, drained, want string }{{"a", "a", ""}, {"b", "b", "drain imap node-1"}, {"a", "b", "drain imap node-1"}} {
		pools := topologyOf(only(count("a", 1, "imap"), "node-1"), only(count("b", 1, "imap"), "node-2"))
		c := running(t, withStores(row.standIn, "b", row.drained), withFloor(pools, "imap", 1))
		node.Assignment(c.node("node-1"), "imap").StandIn = true
		c.drained("node-3", time.Hour)
		c.now = c.now.Add(time.Hour)
		if got := write(Next(c.viewOf(targetOf("b: node-2"))).Moves); got != row.want {
			t.Errorf("%+v: the wave is %q", row, got)
		}
	}
}

func TestTheSickLastNodeOfAStoreStaysUntilItsReplacementIsReady(t *testing.T) {
	pools := topologyOf(only(count("a", 1, "imap"), "node-1", "node-3"), only(count("b", 1, "imap"), "node-2"))
	c := running(t, withStores("a", "b", "a"), withFloor(pools, "imap", 1))
	c.failChecks("node-1")
	c.updateFloors()
	c.now = c.now.Add(time.Hour)
	moved := targetOf("a: node-3", "b: node-2")
	c.stepToward(moved, "start imap node-3")
	c.now = c.now.Add(2 * StartDeadline) // the last wave no longer holds the drain
	if got := write(Next(c.viewOf(moved)).Moves); got != "" {
		t.Errorf("beside a replacement that is not ready, the wave is %q", got)
	}
}
