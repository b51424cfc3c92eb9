package rollout

import (
	"strings"
	"testing"
	"time"

	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// targetOf parses a target. "mail: node-1 node-2" lists the slots of a pool, and
// "imap for mail: node-3" is a stand-in. A pool wants as many slots as it lists,
// and one more for each "-".
func targetOf(lines ...string) *placement.Target {
	t := &placement.Target{}
	for _, line := range lines {
		what, nodes, _ := strings.Cut(line, ": ")
		service, pool, standIn := strings.Cut(what, " for ")
		if standIn {
			t.StandIns = append(t.StandIns, &v1.StandIn{Pool: pool, Service: service, Node: nodes, Reason: reasons.Quote("it has room")})
			continue
		}
		size := placement.PoolSize{Pool: what}
		for n := range strings.FieldsSeq(nodes) {
			size.Wanted++
			if n != "-" {
				t.Slots = append(t.Slots, &v1.Slot{Pool: what, Node: n, Reason: reasons.Quote("it is free")})
				size.Got++
			}
		}
		t.Sizes = append(t.Sizes, size)
	}
	return t
}

// stepToward carries out one wave towards a target, and compares the wave with want.
func (c *cluster) stepToward(target *placement.Target, want string) Step {
	c.t.Helper()
	step := c.stepTo(c.viewOf(target))
	if got := write(step.Moves); got != want {
		c.t.Fatalf("the wave is %q, want %q; waiting for %v", got, want, step.Waiting)
	}
	return step
}

func mustCause(t *testing.T, step Step, want v1.Cause) {
	t.Helper()
	for _, m := range step.Moves {
		if m.Cause != want {
			t.Errorf("%v is for %v, want %v", write([]*v1.Move{m}), m.Cause, want)
		}
	}
}

func (c *cluster) fail(id string) {
	n := c.node(id)
	n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, stamp(c.now)
	c.noFailures = false
	c.updateFloors()
}

// comeBack marks a node as up again, as Apply does when the node is heard.
func (c *cluster) comeBack(id string) {
	n := c.node(id)
	if last := n.ReturnTime; last != nil && c.now.Sub(last.AsTime()) <= time.Hour {
		n.Flaps++
	} else {
		n.Flaps = 1
	}
	n.State, n.StateChangeTime, n.ReturnTime = v1.NodeState_NODE_STATE_UP, stamp(c.now), stamp(c.now)
	c.updateFloors()
}

const (
	repair    = v1.Cause_CAUSE_REPAIR
	rebalance = v1.Cause_CAUSE_REBALANCE
)

// pairOf returns a cluster that runs imap on node-1 and node-2, and jmap on
// node-3. The floor of imap is 2. Nothing runs on node-4.
func pairOf(t *testing.T) *cluster {
	t.Helper()
	top := withFloor(topologyOf(only(count("mail", 2, "imap"), "node-1", "node-2"), only(count("web", 1, "jmap"), "node-3")), "imap", 2)
	return running(t, nodesOf(4), top)
}

var (
	whole       = targetOf("mail: node-1 node-2", "web: node-3")
	withStandIn = targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-3")
	moved       = targetOf("mail: node-2 node-4", "web: node-3")
)

func TestAStandInBeginsWithoutASlotAndIsARepair(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	step := c.stepToward(withStandIn, "start imap node-3")
	mustCause(t, step, repair)
	if m := step.Moves[0]; !m.StandIn || m.Pool != "mail" || reasons.Text(m.Reason) != "it has room" {
		t.Errorf("%v", m)
	}
	if a := node.Assignment(c.node("node-3"), "jmap"); a.StandIn || a.Pool != "web" {
		t.Errorf("its own slot became %v", a)
	}
	c.finish()
	if step := c.stepToward(withStandIn, ""); !step.Done {
		t.Errorf("waiting for %v", step.Waiting)
	}
	if got := c.readyNow()["imap"]; got != 2 {
		t.Errorf("%d are ready", got)
	}
}

func TestAStandInGoesBackOnlyWhenTheTargetLetsGo(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	c.stepToward(withStandIn, "start imap node-3")
	c.finish()
	c.comeBack("node-1")
	// The target still has the stand-in, so it stays, even after a long time.
	c.now = c.now.Add(time.Hour)
	c.stepToward(withStandIn, "")
	mustCause(t, c.stepToward(whole, "drain imap node-3"), rebalance)
	c.finish()
	c.stepToward(whole, "stop imap node-3")
	if step := c.stepToward(whole, ""); !step.Done {
		t.Errorf("waiting for %v", step.Waiting)
	}
}

func TestAStandInGoesBackOnlyWhenAsManyAreReadyWithoutIt(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	c.stepToward(withStandIn, "start imap node-3")
	c.finish()
	c.comeBack("node-1")
	c.now = c.now.Add(2 * time.Minute)
	c.report(c.node("node-1"), "imap", v1.ServiceState_SERVICE_STATE_FAILING)
	c.updateFloors()
	mustWaitFor(t, c.stepToward(whole, ""), "FLOOR_BLOCKS_MOVE action=drain floor=2 node=node-3 ready=2 service=imap")
	c.report(c.node("node-1"), "imap", v1.ServiceState_SERVICE_STATE_SERVING)
	c.updateFloors()
	c.stepToward(whole, "drain imap node-3")
	c.stepToward(withStandIn, "undrain imap node-3")
}

func TestAServiceThatCrashesAgainAndAgainBringsOneStandIn(t *testing.T) {
	c := pairOf(t)
	c.noFailures = false
	starts := 0
	for s := range 600 {
		switch s % 40 {
		case 0:
			c.report(c.node("node-1"), "imap", v1.ServiceState_SERVICE_STATE_FAILING)
		case 20:
			c.report(c.node("node-1"), "imap", v1.ServiceState_SERVICE_STATE_SERVING)
		}
		c.now = c.now.Add(time.Second)
		c.updateFloors()
		for _, m := range c.step().Moves {
			if m.Action != v1.Action_ACTION_START {
				t.Fatalf("%v after %d s", m, s)
			}
			starts++
		}
		for _, r := range c.node("node-4").Reports {
			r.State = v1.ServiceState_SERVICE_STATE_SERVING
		}
		c.updateFloors()
	}
	if starts != 1 {
		t.Errorf("%d stand-ins", starts)
	}
}

func TestARepairDoesNotWaitForAWaveAndNoWaveForIt(t *testing.T) {
	c := pairOf(t)
	both := targetOf("mail: node-1 node-2", "web: node-3 node-4")
	c.adopt(withFloor(topologyOf(count("mail", 2, "imap"), count("web", 2, "jmap")), "imap", 2))
	mustCause(t, c.stepToward(both, "start jmap node-4"), rebalance)
	c.fail("node-1")
	mustCause(t, c.stepToward(targetOf("mail: node-1 node-2", "web: node-3 node-4", "imap for mail: node-3"), "start imap node-3"), repair)
}

// A service below its floor may need a start that the operator's rollout
// includes. This start does not wait for the last wave. It still counts as
// rebalancing, not as a repair.
func TestAStartThatABrokenFloorNeedsDoesNotWaitForAWaveThoughItIsOrdered(t *testing.T) {
	c := pairOf(t)
	c.adopt(withFloor(topologyOf(count("mail", 2, "imap"), count("web", 2, "jmap")), "imap", 2))
	c.stepToward(targetOf("mail: node-1 node-2", "web: node-3 node-4"), "start jmap node-4")
	// The rollout gives imap a slot on node-3. While jmap starts, node-1 fails.
	ordered := targetOf("mail: node-1 node-2 node-3", "web: node-3 node-4")
	c.restraints.Open = true
	c.stepToward(ordered, "")
	c.fail("node-1")
	mustCause(t, c.stepToward(ordered, "start imap node-3"), rebalance)
}

func TestRepairsCountForNoMaxMovingAndQueueForNone(t *testing.T) {
	six := only(count("mail", 6, "imap"), "node-1", "node-2", "node-3", "node-4", "node-5", "node-6", "node-7", "node-8", "node-9")
	c := running(t, tenNodes(), moving(topologyOf(six, count("web", 1, "jmap")), 1))
	at := placementOf(c)
	for _, id := range at["mail"][:3] {
		c.fail(id)
	}
	var standIns []string
	for _, id := range []string{"node-7", "node-8", "node-9"} {
		standIns = append(standIns, "imap for mail: "+id)
	}
	slots := []string{"mail: " + strings.Join(at["mail"], " "), "web: " + at["web"][0]}
	c.stepToward(targetOf(append(slots, standIns...)...), "start imap node-7, start imap node-8, start imap node-9")
	// After the repairs have finished, jmap can start on node-9.
	c.finish()
	c.stepToward(targetOf(append(slots[:1:1], append(standIns, "web: node-10 node-9")...)...), "start jmap node-9")
}

// placementOf lists the nodes of each pool according to the node records.
func placementOf(c *cluster) map[string][]string {
	at := map[string][]string{}
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			at[a.Pool] = append(at[a.Pool], n.Id)
		}
	}
	return at
}

func TestAStandInBecomesTheMemberWithoutBeingTouched(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	c.stepToward(targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-4"), "start imap node-4")
	c.finish()
	c.now = c.now.Add(5 * time.Minute)
	step := c.stepToward(moved, "change_pool imap node-4")
	mustCause(t, step, repair)
	if step.Moves[0].StandIn || !node.CountsForFloor(c.node("node-4"), "imap") {
		t.Errorf("%v", step.Moves[0])
	}
	// Then the record of the failed node loses the slot.
	step = c.stepToward(moved, "change_pool imap node-1")
	mustCause(t, step, repair)
	if a := node.Assignment(c.node("node-1"), "imap"); !a.StandIn || a.Pool != "mail" {
		t.Errorf("%v", a)
	}
	// The node comes back, and still serves imap. It is drained when the target lets it go.
	c.comeBack("node-1")
	c.stepToward(moved, "drain imap node-1")
}

func TestASlotIsTakenFromADownNodeOnceItsSuccessorHasStarted(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	c.now = c.now.Add(5 * time.Minute)
	mustCause(t, c.stepToward(moved, "start imap node-4"), repair)
	c.stepToward(moved, "")
	c.finish()
	c.stepToward(moved, "change_pool imap node-1")
}

func TestASlotThatNobodyTookStaysInTheRecordOfItsNode(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	c.now = c.now.Add(5 * time.Minute)
	c.stepToward(targetOf("mail: node-2 -", "web: node-3"), "")
	c.comeBack("node-1")
	if step := c.stepToward(whole, ""); !step.Done {
		t.Errorf("waiting for %v", step.Waiting)
	}
}

func TestAStartThatGotStuckAndWasGivenElsewhereIsStopped(t *testing.T) {
	c := pairOf(t)
	c.fail("node-1")
	c.broken[instance{"node-3", "imap"}] = true
	c.stepToward(withStandIn, "start imap node-3")
	c.report(c.node("node-3"), "imap", v1.ServiceState_SERVICE_STATE_FAILING)
	node.Report(c.node("node-3"), "imap").Detail = "address in use"
	elsewhere := targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-4")
	c.now = c.now.Add(StartDeadline)
	mustWaitFor(t, c.stepToward(withStandIn, ""), "SERVICE_FAILS node=node-3 service=imap (QUOTED text=address in use)")
	step := c.stepToward(elsewhere, "start imap node-4, stop imap node-3")
	if stop := step.Moves[1]; stop.Cause != rebalance || reasons.Key(stop.Reason) != "NOTHING_TO_DRAIN (QUOTED text=address in use)" {
		t.Errorf("%v", stop)
	}
}

func TestARepairUnderTheFloorDoesNotWaitForSessionsToEnd(t *testing.T) {
	for _, floorOf2 := range []uint32{1, 2} {
		top := func(web uint32) *v1.Topology {
			return withFloor(topologyOf(only(count("mail", 2, "imap"), "node-1", "node-2"), count("web", web, "jmap")), "imap", floorOf2)
		}
		c := running(t, grouped(nodesOf(4)), top(2))
		c.adopt(top(1))
		c.stepToward(targetOf("mail: node-1 node-2", "web: node-3"), "drain jmap node-4") // a start of imap on node-4 would interrupt this drain
		c.fail("node-1")
		withStandIn := targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-4")
		if floorOf2 == 1 {
			c.stepToward(withStandIn, "")
			c.finish()
		}
		if got := write(c.stepTo(c.viewOf(withStandIn)).Moves); !strings.Contains(got, "start imap node-4") {
			t.Errorf("with a floor of %d: %q", floorOf2, got)
		}
	}
}

// The agent reports a new start time after each crash. These times must not
// extend the deadline, or the rollout would wait for ever.
func TestAServiceThatCrashesAndIsStartedAgainAndAgainIsNotWaitedFor(t *testing.T) {
	c := pairOf(t)
	n := c.node("node-1")
	crashed := c.now
	node.Assignment(n, "imap").UnreadyTime = stamp(crashed)
	for c.now.Before(crashed.Add(time.Minute)) {
		c.report(n, "imap", v1.ServiceState_SERVICE_STATE_STARTING)
		node.Report(n, "imap").ChangeTime = stamp(c.now)
		want, late := starting, !c.now.Before(crashed.Add(10*time.Second))
		if late {
			want = stuck
		}
		if got := phaseOf(n, node.Assignment(n, "imap"), node.Report(n, "imap"), c.top.Policy, c.now); got != want || health.Lost(n, "imap", c.top.Policy, c.now) != late {
			t.Fatalf("%s after the crash its phase is %d, want %d", c.now.Sub(crashed), got, want)
		}
		c.now = c.now.Add(time.Second)
	}
	mustWaitFor(t, c.stepToward(withStandIn, "start imap node-3"), "SERVICE_NOT_READY node=node-1 service=imap since=2030-")
	node.Assignment(n, "imap").RestartTime = stamp(c.now)
	if got := phaseOf(n, node.Assignment(n, "imap"), node.Report(n, "imap"), c.top.Policy, c.now.Add(StartDeadline-1)); got != starting {
		t.Error("what Roster restarts is not waited for")
	}
}
