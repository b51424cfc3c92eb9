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
