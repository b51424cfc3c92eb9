package rollout

import (
	"testing"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// drained makes the operator drain a node now, with a deadline unless within is
// 0.
func (c *cluster) drained(id string, within time.Duration) {
	d := &v1.NodeDrain{CreateTime: stamp(c.now), Actor: "anna"}
	if within != 0 {
		d.DeadlineTime = stamp(c.now.Add(within))
	}
	c.node(id).Settings = &v1.NodeSettings{Drain: d}
}

func TestADrainedNodeEndsOnlyAfterItsReplacementIsReady(t *testing.T) {
	c := pairOf(t)
	// The floor and max_moving alone would allow the drain at once.
	c.adopt(moving(withFloor(c.top, "imap", 1), 100))
	c.restraints.Open = true
	c.drained("node-1", 0)
	mustCause(t, c.stepToward(moved, "start imap node-4"), rebalance)
	c.stepToward(moved, "")
	c.finish()
	c.stepToward(moved, "drain imap node-1")
	c.finish()
	c.stepToward(moved, "stop imap node-1")
	if step := c.stepToward(moved, ""); !step.Done {
		t.Errorf("waiting for %v", step.Waiting)
	}
}

func TestAStandInThatMakesUpForADrainAloneIsNoRepair(t *testing.T) {
	c := pairOf(t)
	c.restraints.Open = true
	c.drained("node-1", 0)
	withStandIn := targetOf("mail: node-2 -", "web: node-3", "imap for mail: node-3")
	mustCause(t, c.stepToward(withStandIn, "start imap node-3"), rebalance)
	c.finish()
	c.stepToward(withStandIn, "drain imap node-1")
}

func TestADrainThatAFloorBlocksSaysWhich(t *testing.T) {
	c := pairOf(t)
	c.drained("node-1", time.Second)
	c.noFailures = false
	alone := targetOf("mail: node-2 -", "web: node-3")
	c.now = c.now.Add(time.Hour) // a deadline does not permit breaking a floor either
	mustWaitFor(t, c.stepToward(alone, ""), "FLOOR_BLOCKS_MOVE action=drain floor=2 node=node-1 ready=2 service=imap", "DRAINS_PENDING node=node-1 services=imap")
}

func TestADrainThatGoesOnEndsAtADeadlineThatCameLater(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("imap", 2, "imap")))
	c.adopt(topologyOf(only(count("imap", 1, "imap"), "node-1")))
	c.expect("drain imap node-2")
	c.drained("node-2", 10*time.Second)
	c.now = c.now.Add(10*time.Second + StopGrace - 1)
	mustWaitFor(t, c.expect(""), "SERVICE_DRAINING node=node-2 service=imap until=2030-01-01T12:00:10Z")
	c.now = c.now.Add(1)
	c.expect("stop imap node-2")
}

func TestADrainThatEmptiesANodeHoldsUpNoWave(t *testing.T) {
	c := running(t, nodesOf(4), moving(topologyOf(count("mail", 3, "imap")), 100))
	c.drained("node-1", 0)
	c.stepToward(targetOf("mail: node-2 node-3 node-4"), "start imap node-4")
	c.finish()
	c.stepToward(targetOf("mail: node-2 node-3 node-4"), "drain imap node-1")
	// This drain takes long. Meanwhile the operator drains another node.
	c.drained("node-2", 0)
	c.noFailures = false
	c.stepToward(targetOf("mail: node-3 node-4 -"), "drain imap node-2")
}

func TestADrainThatIsCalledOffServesOn(t *testing.T) {
	c := pairOf(t)
	c.drained("node-1", 0)
	c.stepToward(moved, "start imap node-4")
	c.finish()
	c.stepToward(moved, "drain imap node-1")
	c.node("node-1").Settings = &v1.NodeSettings{}
	// The slot stays on node-4, where it is now. Placement also wants node-1 again.
	both := targetOf("mail: node-1 node-2 node-4", "web: node-3")
	c.stepToward(both, "undrain imap node-1")
	c.finish()
	if step := c.stepToward(both, ""); !step.Done {
		t.Errorf("waiting for %v", step.Waiting)
	}
}

func TestNothingIsBegunOnADrainedNode(t *testing.T) {
	c := pairOf(t)
	c.drained("node-4", 0)
	c.noFailures = false
	mustWaitFor(t, c.stepToward(targetOf("mail: node-1 node-2 node-4", "web: node-3"), ""), "STARTS_WAIT_FOR_NODE node=node-4 services=imap (NODE_DRAINED node=node-4)")
}

func TestTheOperatorsOwnDrainNeedsNoApprovalThoughItsOrderIsSettled(t *testing.T) {
	c := running(t, nodesOf(3), topologyOf(only(count("mail", 2, "imap"), "node-1", "node-2", "node-3")))
	approve(c.top.Policy)
	c.drained("node-1", time.Hour)
	target := targetOf("mail: node-2 node-3")
	mustCause(t, c.stepToward(target, "start imap node-3"), rebalance)
	c.finish()
	c.stepToward(target, "drain imap node-1")
	c.finish()
	c.stepToward(target, "stop imap node-1")
	if p := Propose(c.viewOf(target), rebalance); p != nil {
		t.Errorf("proposed is %v", p)
	}
}

func TestADrainThatTakesLongHoldsUpOnlyWhatIsTiedToIt(t *testing.T) {
	top := topologyOf(only(count("out", 1, "smtp-outbound"), "node-1"), only(count("mail", 1, "imap"), "node-3"))
	c := running(t, nodesOf(5), top)
	c.bound = 30 * time.Minute
	c.adopt(topologyOf(only(count("out", 1, "smtp-outbound"), "node-2"), only(count("mail", 1, "imap"), "node-3")))
	c.expect("start smtp-outbound node-2")
	c.finish()
	c.expect("drain smtp-outbound node-1")
	c.top.Pools[1] = only(count("mail", 2, "imap"), "node-3", "node-4")
	c.top.Pools[0] = only(count("out", 2, "smtp-outbound"), "node-2", "node-5")
	moving(c.top, 100)
	c.expect("") // all moves wait for the first minute of a drain
	c.now = c.now.Add(StartDeadline)
	c.expect("start imap node-4")
	c.settle(func() bool { return false })
	c.report(c.node("node-4"), "imap", v1.ServiceState_SERVICE_STATE_SERVING)
	c.updateFloors()
	c.expect("")
	c.finish()
	c.expect("stop smtp-outbound node-1, start smtp-outbound node-5")
}

// The floor allows only one of two nodes to stop serving imap. That is node-1,
// which the operator drains, so no other drain can be proposed.
func TestAProposalTakesAccountOfADrainThatNeedsNoApproval(t *testing.T) {
	c := running(t, nodesOf(3), topologyOf(count("mail", 3, "imap")))
	approve(withFloor(c.top, "imap", 2).Policy)
	c.updateFloors()
	c.drained("node-1", 0)
	if p := Propose(c.viewOf(targetOf("mail: node-2")), rebalance); p != nil {
		t.Errorf("proposed is %v", PlanMoves(p.Plan))
	}
}

func TestAServiceWhoseCheckFailsIsDrainedBeforeItStops(t *testing.T) {
	c := pairOf(t)
	c.noFailures = false
	node.Report(c.node("node-1"), "imap").CheckFailed = true
	c.now = c.now.Add(time.Hour)
	c.drained("node-1", 0)
	c.stepToward(targetOf("mail: node-2 -", "web: node-3"), "drain imap node-1")
}

func TestTheLastNodeOfAStoreWaitsForItsReplacement(t *testing.T) {
	nodes := nodesOf(4)
	for i, n := range nodes {
		node.Claim(n, "imap").Storage = []string{"a", "a", "b", "b"}[i]
	}
	c := running(t, nodes, topologyOf(only(count("a", 1, "imap"), "node-1"), only(count("b", 2, "imap"), "node-3", "node-4")))
	// Store b loses a node, so the service has more ready nodes than it will need.
	c.adopt(moving(topologyOf(only(count("a", 1, "imap"), "node-2"), only(count("b", 1, "imap"), "node-3")), 100))
	c.expect("start imap node-2, drain imap node-4")
	c.finish()
	c.expect("stop imap node-4, drain imap node-1")
}
