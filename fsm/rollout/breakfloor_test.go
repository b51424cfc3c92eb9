package rollout

import (
	"testing"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// swapped returns a cluster of two nodes that must exchange their services. The
// services of each node restart together.
func swapped(t *testing.T) *cluster {
	t.Helper()
	c := running(t, grouped(nodesOf(2)), topologyOf(only(count("mail", 1, "imap"), "node-1"), only(count("web", 1, "jmap"), "node-2")))
	c.adopt(topologyOf(only(count("mail", 1, "imap"), "node-2"), only(count("web", 1, "jmap"), "node-1")))
	c.restraints.Open = true
	return c
}

func TestAFloorIsBrokenOnlyIfTheOperatorAcceptsItAndOneNodeAtATime(t *testing.T) {
	c := swapped(t)
	mustWaitFor(t, c.expect(""), "FLOOR_BLOCKS_MOVE action=start floor=1 node=node-1 ready=1 restarts=imap service=jmap")
	c.restraints.AllowBelowFloor = true
	step := c.expect("start jmap node-1")
	if !step.BelowFloor {
		t.Errorf("%v is said to break no floor", step.Moves)
	}
	c.expect("") // no other move is made while this start is in progress
	c.finish()
	if step := c.expect("start imap node-2"); step.BelowFloor {
		t.Errorf("both have jmap now")
	}
	c.finish()
	c.mustBeDone(c.run())
}

func TestTheLeastHarmfulStepBreaksTheFloor(t *testing.T) {
	// Only node-1 has imap. Two nodes have jmap, and its floor is 2. Restarting one
	// of these two is less harmful, because some jmap stays ready.
	c := running(t, grouped(nodesOf(3)), withFloor(topologyOf(only(count("mail", 1, "imap"), "node-1"), only(count("web", 2, "jmap"), "node-2", "node-3")), "jmap", 2))
	c.adopt(withFloor(topologyOf(only(count("mail", 1, "imap", "webdav"), "node-1"), only(count("web", 2, "jmap", "smtp-inbound"), "node-2", "node-3")), "jmap", 2))
	c.restraints = Restraints{Open: true, AllowBelowFloor: true}
	if step := c.expect("start smtp-inbound node-2"); !step.BelowFloor {
		t.Errorf("no gap")
	}
}

func TestNoFloorIsBrokenWhileAnythingMayComeFreeByItself(t *testing.T) {
	for name, do := range map[string]func(c *cluster){
		"something starts":    func(c *cluster) { c.report(c.node("node-3"), "webdav", v1.ServiceState_SERVICE_STATE_STARTING) },
		"something drains":    func(c *cluster) { c.mustDrain("node-3", "webdav") },
		"a node is not heard": func(c *cluster) { c.unheard["node-3"] = true },
		"a freeze will end": func(c *cluster) {
			c.restraints.Freezes = []*v1.Freeze{freezeOf("node:node-3", c.now.Add(time.Hour))}
			c.surplus()
		},
		"safe mode":             func(c *cluster) { c.restraints.SafeMode = safeMode(false) },
		"the rollout is paused": func(c *cluster) { c.restraints.Pause = &v1.Pause{} },
		"the floor is broken":   func(c *cluster) { c.failing("node-1"); c.now = c.now.Add(StartDeadline) },
	} {
		t.Run(name, func(t *testing.T) {
			three := only(count("dav", 1, "webdav"), "node-3")
			c := running(t, grouped(nodesOf(3)), topologyOf(only(count("mail", 1, "imap"), "node-1"), three))
			c.adopt(topologyOf(only(count("mail", 1, "imap", "jmap"), "node-1"), three))
			c.restraints = Restraints{Open: true, AllowBelowFloor: true}
			do(c)
			c.noFailures = false
			if step := Next(c.view()); step.BelowFloor {
				t.Errorf("%s", write(step.Moves))
			}
		})
	}
}

func TestARepairBreaksNoFloorWhateverIsAccepted(t *testing.T) {
	c := running(t, grouped(nodesOf(3)), topologyOf(only(count("mail", 1, "imap"), "node-1"), only(count("web", 1, "jmap"), "node-2")))
	c.fail("node-1")
	c.now = c.now.Add(time.Hour)
	c.restraints = Restraints{AllowBelowFloor: true}
	step := c.stepToward(targetOf("mail: node-1", "web: node-2", "imap for mail: node-2"), "")
	mustWaitFor(t, step, "FLOOR_BLOCKS_MOVE action=start floor=1 node=node-2 ready=1 restarts=jmap service=imap")
}

// mustDrain starts a drain that no wave contained.
func (c *cluster) mustDrain(id, service string) {
	a := node.Assignment(c.node(id), service)
	a.Wanted, a.ChangeTime, a.Revision = v1.Wanted_WANTED_DRAINING, stamp(c.now), c.rev
	c.report(c.node(id), service, v1.ServiceState_SERVICE_STATE_DRAINING)
	c.updateFloors()
}

// surplus assigns a service to node-3 that the target does not want there.
func (c *cluster) surplus() {
	n := c.node("node-3")
	n.Assignments = append(n.Assignments, &v1.Assignment{Service: "smtp-outbound", Node: n.Id, Wanted: v1.Wanted_WANTED_SERVING, ChangeTime: stamp(c.now)})
	c.report(n, "smtp-outbound", v1.ServiceState_SERVICE_STATE_SERVING)
	c.updateFloors()
}

func TestWhatIsProposedBreaksNoFloor(t *testing.T) {
	c := swapped(t)
	approve(c.top.Policy)
	c.restraints = Restraints{AllowBelowFloor: true}
	if p := Propose(c.view(), rebalance); p != nil {
		t.Errorf("proposed is %v", p)
	}
}
