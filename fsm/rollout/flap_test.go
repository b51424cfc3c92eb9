package rollout

import (
	"testing"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestANodeThatFlapsForTenMinutesBringsOneStandInAndOneReturn(t *testing.T) {
	top := withFloor(topologyOf(only(count("mail", 2, "imap", "webdav"), "node-1", "node-2"),
		only(count("web", 1, "jmap"), "node-3"), only(count("mx", 1, "smtp-inbound"), "node-5")), "imap", 2)
	c := running(t, nodesOf(5), top)
	c.noFailures = false
	moves := map[moveKey]int{}
	second := func() {
		c.now = c.now.Add(time.Second)
		for _, m := range c.step().Moves {
			moves[keyOf(m)]++
		}
		c.finish()
	}
	for s := range 600 {
		switch phase := s % 20; phase {
		case 0: // the node goes silent
			c.unheard["node-1"] = true
		case 10: // the node is marked down
			c.fail("node-1")
		case 15:
			delete(c.unheard, "node-1")
			c.comeBack("node-1")
			for _, r := range c.node("node-1").Reports {
				r.State, r.ChangeTime = v1.ServiceState_SERVICE_STATE_STARTING, stamp(c.now)
			}
			c.updateFloors()
		}
		second()
	}
	if got := node.Assignment(c.node("node-4"), "imap"); got == nil || c.node("node-1").Flaps != 30 {
		t.Fatalf("after ten minutes, it has no stand-in: %v, flaps %d", got, c.node("node-1").Flaps)
	}
	back := c.now
	for len(c.node("node-4").Assignments) > 0 && c.now.Before(back.Add(3*time.Hour)) {
		second()
	}
	t.Logf("given back %s after it came back for good", c.now.Sub(back))
	if c.now.Before(back.Add(time.Hour - 10*time.Second)) {
		t.Errorf("30 returns were not held against it")
	}
	start := moveKey{"node-4", "imap", "mail", v1.Action_ACTION_START, true}
	stop := moveKey{"node-4", "imap", "mail", v1.Action_ACTION_STOP, false}
	if moves[start] != 1 || moves[stop] != 1 {
		t.Errorf("imap got a stand-in %d times and gave it back %d times", moves[start], moves[stop])
	}
	for key, n := range moves {
		if key.node != "node-4" || n > 1 {
			t.Errorf("%v, %d times", key, n)
		}
	}
}
