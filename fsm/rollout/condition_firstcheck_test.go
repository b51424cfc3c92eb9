package rollout

import "testing"

func TestADrainWaitsForTheFirstCheckOfAnotherNode(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("imap", 2, "imap")))
	c.adopt(topologyOf(only(count("imap", 1, "imap"), "node-1")))
	c.noFailures = false
	c.node("node-1").Reports[0].Unchecked = true
	c.node("node-2").Reports[0].Unchecked = true
	mustWaitFor(t, c.expect(""), "SERVICE_UNCHECKED node=node-1 service=imap")
	c.node("node-1").Reports[0].Unchecked = false
	c.expect("drain imap node-2")
}
