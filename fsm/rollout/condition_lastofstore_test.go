package rollout

import (
	"testing"
	"time"

	"roster/fsm/record"
)

func TestAStandInStaysWhileItIsTheLastNodeOfItsStore(t *testing.T) {
	for store, want := range map[string]string{"a": "", "b": "drain imap node-1"} {
		nodes := nodesOf(2)
		record.Claim(nodes[0], "imap").Storage, record.Claim(nodes[1], "imap").Storage = store, "b"
		c := running(t, nodes, withFloor(topologyOf(only(count("a", 1, "imap"), "node-1"), only(count("b", 1, "imap"), "node-2")), "imap", 1))
		record.Assignment(c.node("node-1"), "imap").StandIn = true
		c.now = c.now.Add(time.Hour)
		if got := write(Next(c.viewOf(targetOf("b: node-2"))).Moves); got != want {
			t.Errorf("in store %s, the wave is %q, want %q", store, got, want)
		}
	}
}
