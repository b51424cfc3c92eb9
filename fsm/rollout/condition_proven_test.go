package rollout

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func (c *cluster) neverPasses(ids ...string) {
	for _, id := range ids {
		c.node(id).Reports[0].Notices = []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Code: reasons.CheckNeverPassed}}
	}
}

func TestANodeWhoseCheckNeverPassedReplacesNoNodeThatWorks(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("imap", 2, "imap")))
	c.adopt(topologyOf(only(count("imap", 1, "imap"), "node-1")))
	c.noFailures = false
	c.neverPasses("node-1")
	mustWaitFor(t, c.expect(""), "OTHERS_UNPROVEN node=node-2 others=node-1 service=imap")
	c.neverPasses("node-2") // the check is probably wrong
	c.expect("drain imap node-2")
}

func TestNodesDrainBesideACheckThatNeverPassedUntilTheFloorNeedsThem(t *testing.T) {
	c := running(t, nodesOf(3), topologyOf(count("imap", 3, "imap")))
	top := topologyOf(only(count("imap", 1, "imap"), "node-1"))
	top.Policy.MaxMoving = &v1.Percent{Value: 100}
	c.adopt(top)
	c.noFailures = false
	c.neverPasses("node-1")
	mustWaitFor(t, c.expect("drain imap node-2"), "OTHERS_UNPROVEN node=node-3 others=node-1 service=imap")
}
