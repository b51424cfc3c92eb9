package rollout

import (
	"testing"
	"time"

	"roster/fsm/safemode"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// loseDatabase makes the checks fail on all nodes that serve imap, one after
// another, and then lets six minutes pass. It returns the moves made in that
// time.
func loseDatabase(t *testing.T, guarded bool) []*v1.Move {
	t.Helper()
	c := running(t, tenNodes(), withFloor(topologyOf(count("mail", 6, "imap")), "imap", 2))
	c.noFailures = false
	var serving []*v1.Node
	for _, n := range c.nodes {
		if node.CountsForFloor(n, "imap") {
			serving = append(serving, n)
		}
	}
	for passed := time.Duration(0); passed < 6*time.Minute; passed += 5 * time.Second {
		if len(serving) > 0 {
			n := serving[0]
			serving = serving[1:]
			node.Report(n, "imap").CheckFailed = true
			node.Assignment(n, "imap").UnreadyTime = stamp(c.now)
		}
		c.updateFloors()
		view := safemode.View{Nodes: c.nodes, Silent: func(string) bool { return false }, Now: c.now, SafeMode: c.restraints.SafeMode, Policy: c.top.Policy}
		if change := safemode.Decide(view); guarded && change != nil {
			c.restraints.SafeMode = change.SafeMode
		}
		c.step()
		c.finish()
		c.now = c.now.Add(5 * time.Second)
	}
	var moves []*v1.Move
	for _, w := range c.waves {
		moves = append(moves, w...)
	}
	return moves
}

func TestADatabaseThatFailsNodeByNodeStartsOnlyWhatItsClientsNeed(t *testing.T) {
	// The spares work. Each one brings the ready nodes nearer to the half.
	const want = "start imap node-7, start imap node-8, start imap node-9, start imap node-10"
	if got := write(loseDatabase(t, true)); got != want {
		t.Errorf("done is %q, want %q", got, want)
	}
	if got := loseDatabase(t, false); len(got) <= 4 {
		t.Errorf("without safe mode no more than %q is done", write(got))
	}
}

// withSick returns four nodes that have just begun to serve imap. The check fails on some.
func withSick(t *testing.T, ids ...string) *cluster {
	t.Helper()
	c := running(t, nodesOf(4), moving(withFloor(topologyOf(all("mail", "imap")), "imap", 1), 100))
	c.failChecks(ids...)
	return c
}

func (c *cluster) failChecks(ids ...string) {
	c.noFailures = false
	for _, id := range ids {
		for _, r := range c.node(id).Reports {
			r.CheckFailed = true
		}
		for _, a := range c.node(id).Assignments {
			a.ChangeTime, a.UnreadyTime = stamp(c.now), stamp(c.now)
		}
	}
	c.updateFloors()
}

func TestAFailedCheckDoesNotHoldADrain(t *testing.T) {
	c := withSick(t, "node-4")
	c.drained("node-1", time.Hour)
	c.expect("drain imap node-1")
}

func TestNoDrainSendsClientsToSickNodes(t *testing.T) {
	c := withSick(t, "node-3", "node-4")
	c.drained("node-1", time.Hour)
	if step := c.expect(""); step.Waiting[0].GetCode() != reasons.SickNodesNeedIt {
		t.Errorf("it waits for %v", step.Waiting)
	}
	c.drained("node-4", time.Hour)
	c.expect("drain imap node-4")
	c.expect("drain imap node-1")
}

func TestOneWaveDoesNotTipTheHalfWithSeveralDrains(t *testing.T) {
	c := withSick(t, "node-4")
	c.top = withFloor(c.top, "imap", 0)
	c.updateFloors()
	for _, id := range []string{"node-1", "node-2", "node-3"} {
		c.drained(id, time.Hour)
	}
	c.expect("drain imap node-1, drain imap node-2")
}

func TestNodesThatHangDoNotReplaceTheLastOneThatAnswers(t *testing.T) {
	c := withSick(t, "node-1", "node-2", "node-3", "node-4")
	for _, id := range []string{"node-2", "node-3", "node-4"} {
		node.Report(c.node(id), "imap").State = v1.ServiceState_SERVICE_STATE_FAILING
		node.Assignment(c.node(id), "imap").ChangeTime = stamp(c.now.Add(-StartDeadline))
	}
	c.drained("node-1", time.Hour)
	c.node("node-1").Settings.Drain.AllowStop = new(false)
	if step := c.expect(""); slice.Find(step.Waiting, (*v1.Reason).GetCode, reasons.LastNodeOfStore) == nil {
		t.Errorf("it waits for %v", step.Waiting)
	}
	c.node("node-1").Settings.Drain.AllowStop = new(true)
	c.expect("drain imap node-1")
}

func TestANodeWhoseCheckMayBeWrongStaysUntilAnotherIsReady(t *testing.T) {
	c := withSick(t, "node-1", "node-2", "node-3", "node-4")
	c.drained("node-1", time.Hour)
	if step := c.expect(""); step.Waiting[0].GetCode() != reasons.SickNodesNeedIt {
		t.Errorf("it waits for %v", step.Waiting)
	}
	node.Report(c.node("node-2"), "imap").CheckFailed = false
	c.expect("drain imap node-1")
}

func TestASickNodeKeepsItsServiceUntilItsRepairIsApproved(t *testing.T) {
	c := pairOf(t)
	c.noFailures, c.top.Policy.Repair = false, v1.Automation_AUTOMATION_APPROVE
	node.Report(c.node("node-1"), "imap").CheckFailed = true
	mustHold(t, c.stepToward(moved, ""), "start imap node-4", "POLICY_NEEDS_APPROVAL policy=repair")
}

func TestAllStartsForASlotThatOneServiceHasCostAreARepair(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("mail", 1, "imap", "jmap")))
	c.noFailures, c.top.Policy.Repair = false, v1.Automation_AUTOMATION_APPROVE
	node.Report(c.node("node-1"), "jmap").CheckFailed = true
	node.Assignment(c.node("node-1"), "jmap").UnreadyTime = stamp(c.now)
	c.updateFloors()
	c.now = c.now.Add(time.Hour)
	for range 2 { // after the first wave, imap is a stand-in on node-1
		mustHold(t, c.step(), "start imap node-2, start jmap node-2", "POLICY_NEEDS_APPROVAL policy=repair")
	}
}

// withStores returns a node for each store of imap.
func withStores(stores ...string) []*v1.Node {
	nodes := nodesOf(len(stores))
	for i, store := range stores {
		node.Claim(nodes[i], "imap").Storage = store
	}
	return nodes
}

func TestATopologyGivesUpAStoreWhoseChecksFail(t *testing.T) {
	kept := only(count("b", 1, "imap"), "node-3")
	c := running(t, withStores("a", "a", "b"), topologyOf(only(count("a", 2, "imap"), "node-1", "node-2"), kept))
	c.failChecks("node-1", "node-2")
	c.adopt(topologyOf(kept))
	c.expect("drain imap node-1")
}

func TestANodeWithoutAStoreReplacesSickNodesOfAnyStore(t *testing.T) {
	for _, stores := range [][]string{{"", "", "a"}, {"a", "a", ""}} {
		c := running(t, withStores(stores...), topologyOf(all("mail", "imap")))
		c.failChecks("node-1", "node-2")
		c.drained("node-1", time.Hour)
		c.expect("drain imap node-1")
	}
}
