package rollout

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/freeze"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func freezeOf(scope string, ends time.Time) *v1.Freeze {
	return &v1.Freeze{Id: "f", Scope: scope, CreateTime: stamp(noon), ExpireTime: stamp(ends), Actor: "anna", Reason: reasons.Quote("the carrier works")}
}

func safeMode(slow bool) *v1.SafeMode {
	return &v1.SafeMode{StartTime: stamp(noon), Reason: reasons.Quote("4 of 10 nodes are silent at once"), Slow: slow}
}

func mustHold(t *testing.T, step Step, moves, why string) {
	t.Helper()
	var held []*v1.Move
	for _, h := range step.Held {
		held = append(held, h.Move)
		if !strings.Contains(reasons.Key(h.Why), why) {
			t.Errorf("%s is held by %v, want %q", write([]*v1.Move{h.Move}), h.Why, why)
		}
	}
	if got := write(held); got != moves {
		t.Errorf("held are %q, want %q", got, moves)
	}
	mustWaitFor(t, step, why)
	if step.Done {
		t.Errorf("done, though something is held")
	}
}

func TestAFreezeCoversItsScopeAndNothingElse(t *testing.T) {
	n := grouped([]*v1.Node{newNode("node-1", "a1")}, "imap", "jmap")[0]
	n.Assignments = []*v1.Assignment{{Service: "imap", Pool: "mail", Wanted: v1.Wanted_WANTED_SERVING}, {Service: "smtp-inbound", Pool: "old", Wanted: v1.Wanted_WANTED_SERVING}}
	start := &v1.Move{Node: "node-1", Service: "jmap", Pool: "web", Action: v1.Action_ACTION_START}
	poolChange := &v1.Move{Node: "node-1", Service: "smtp-inbound", Pool: "mx", Action: v1.Action_ACTION_CHANGE_POOL}
	for scope, covers := range map[string][2]bool{
		"all": {true, true}, "node:node-1": {true, true}, "node:node-10": {}, "pool:web": {true, false}, "pool:mx": {false, true}, "pool:old": {false, true},
		"service:jmap": {true, false}, "service:smtp-inbound": {false, true}, "service:webdav": {}, "region:a": {true, true}, "region:a1": {}, "zone:a/a1": {true, true}, "zone:a1": {},
		// Starting jmap restarts imap on this node.
		"service:imap": {true, false},
	} {
		if got := [2]bool{freeze.Covers(scope, n, start), freeze.Covers(scope, n, poolChange)}; got != covers {
			t.Errorf("%s covers %v, want %v", scope, got, covers)
		}
	}
}

func TestAFrozenScopeDoesNotMoveForARepairEitherAndSaysWhy(t *testing.T) {
	for _, scope := range []string{"all", "node:node-3", "pool:mail", "service:imap", "region:a", "zone:a/a1"} {
		c := pairOf(t)
		c.fail("node-1")
		c.restraints.Freezes = []*v1.Freeze{freezeOf(scope, noon.Add(time.Hour))}
		step := c.stepToward(withStandIn, "")
		mustHold(t, step, "start imap node-3", "FROZEN actor=anna scope="+scope+" until=2030-01-01T13:00:00Z (QUOTED text=the carrier works)")
		mustWaitFor(t, step, "MOVE_HELD action=start node=node-3 service=imap")
		// The freeze expires.
		c.now = noon.Add(time.Hour)
		c.stepToward(withStandIn, "start imap node-3")
	}
	c := pairOf(t)
	c.fail("node-1")
	c.restraints.Freezes = []*v1.Freeze{freezeOf("node:node-4", noon.Add(time.Hour)), freezeOf("zone:b/b1", noon.Add(time.Hour))}
	c.stepToward(withStandIn, "start imap node-3")
}

func TestAFreezeKeepsSlotsAndDrainsAsTheyAre(t *testing.T) {
	c := pairOf(t)
	c.adopt(topologyOf(count("post", 2, "imap"), count("web", 1, "jmap")))
	c.restraints.Freezes = []*v1.Freeze{freezeOf("node:node-1", noon.Add(time.Hour))}
	mustHold(t, c.stepToward(targetOf("post: node-1 node-2", "web: node-3"), "change_pool imap node-2"), "change_pool imap node-1", "FROZEN ")
	c = pairOf(t)
	c.adopt(topologyOf(count("mail", 1, "imap"), count("web", 1, "jmap")))
	c.stepToward(targetOf("mail: node-2", "web: node-3"), "drain imap node-1")
	c.restraints.Freezes = []*v1.Freeze{freezeOf("all", noon.Add(time.Hour))}
	c.noFailures = false
	mustHold(t, c.stepToward(targetOf("mail: node-1 node-2", "web: node-3"), ""), "undrain imap node-1", "FROZEN ")
	c.finish()
	mustHold(t, c.stepToward(targetOf("mail: node-2", "web: node-3"), ""), "stop imap node-1", "FROZEN ")
}

func TestAnAgentThatDoesNothingGetsNoMoveAndTheStepSaysWhy(t *testing.T) {
	for why, change := range map[string]func(n *v1.Node){
		"NODE_OBSERVES node=node-3":                               func(n *v1.Node) { n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE },
		"NODE_FROZEN_BY_HOST node=node-3 (QUOTED text=disk work)": func(n *v1.Node) { n.HostFreeze = "disk work" },
		"NODE_AHEAD node=node-3":                                  func(n *v1.Node) { n.Ahead = &v1.SetVersion{Epoch: 7} },
		"NODE_UNCONFIRMED node=node-3":                            func(n *v1.Node) { n.Unconfirmed = true },
	} {
		c := pairOf(t)
		change(c.node("node-3"))
		c.fail("node-1")
		mustHold(t, c.stepToward(withStandIn, ""), "start imap node-3", why)
		// No service is removed there, and no pool changes.
		c = pairOf(t)
		change(c.node("node-3"))
		c.stepToward(targetOf("mail: node-1 node-2", "web: node-4"), "start jmap node-4")
		c.finish()
		mustHold(t, c.stepToward(targetOf("mail: node-1 node-2", "web: node-4"), ""), "drain jmap node-3", why)
		c.adopt(topologyOf(count("mail", 2, "imap"), count("web", 1, "jmap"), count("webs", 1, "jmap")))
		mustHold(t, c.stepToward(targetOf("mail: node-1 node-2", "webs: node-3", "web: node-4"), ""), "change_pool jmap node-3", why)
	}
}

func TestWhatItsHostNeverStopsIsNeitherDrainedNorStoppedNorRestarted(t *testing.T) {
	c := pairOf(t)
	never := func(id, service string) {
		for _, claim := range c.node(id).Claims.Services {
			claim.NeverStop = claim.NeverStop || claim.Name == service
		}
	}
	never("node-3", "jmap")
	c.stepToward(targetOf("mail: node-1 node-2", "web: node-4"), "start jmap node-4")
	c.finish()
	mustHold(t, c.stepToward(targetOf("mail: node-1 node-2", "web: node-4"), ""), "drain jmap node-3", "SERVICE_NEVER_STOPPED node=node-3 service=jmap")
	c.fail("node-1")
	c.stepToward(targetOf("mail: node-1 node-2", "web: node-3 node-4", "imap for mail: node-3"), "start imap node-3")

	// A service that fails is not stopped either.
	c = pairOf(t)
	never("node-3", "jmap")
	c.noFailures = false
	c.report(c.node("node-3"), "jmap", v1.ServiceState_SERVICE_STATE_FAILING)
	c.now = c.now.Add(StartDeadline)
	c.updateFloors()
	mustHold(t, c.stepToward(targetOf("mail: node-1 node-2"), ""), "stop jmap node-3", "SERVICE_NEVER_STOPPED node=node-3 service=jmap")

	c = pairOf(t)
	never("node-3", "jmap")
	grouped(c.nodes)
	c.fail("node-1")
	c.floors["jmap"].Floor = 0
	mustHold(t, func() Step { return Next(c.viewOf(withStandIn)) }(), "start imap node-3", "SERVICE_NEVER_STOPPED node=node-3 service=jmap")
}

func TestSafeModeOnlyStartsWhatClientsNeed(t *testing.T) {
	c := pairOf(t)
	c.restraints.SafeMode = safeMode(false)
	// imap is ready on two nodes, which is its floor. So no service starts or stops,
	// and no pool changes.
	mustHold(t, c.stepToward(targetOf("mail: node-1 node-2 node-4", "web: node-3"), ""), "start imap node-4", "SAFE_MODE_HOLDS (QUOTED text=4 of 10 nodes are silent at once)")
	c.adopt(withFloor(topologyOf(only(count("mail", 1, "imap"), "node-1"), count("web", 1, "jmap")), "imap", 1))
	mustHold(t, c.stepToward(targetOf("mail: node-1", "web: node-3"), ""), "drain imap node-2", "SAFE_MODE_HOLDS")
	c.adopt(withFloor(topologyOf(count("mail", 2, "imap"), count("web", 1, "jmap")), "imap", 2))
	c.fail("node-1")
	c.stepToward(targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-3"), "start imap node-3")
}

func TestInSafeModeASpareStartsUnlessAllNodesOfItsStoreAreSick(t *testing.T) {
	lostOne := func() *cluster {
		c := pairOf(t)
		c.adopt(topologyOf(count("mail", 2, "imap"), count("web", 1, "jmap"))) // its floor of 1 holds after a failure
		c.fail("node-1")
		c.restraints.SafeMode = safeMode(false)
		return c
	}
	two := targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-3", "imap for mail: node-4")
	c := lostOne()
	c.stepToward(two, "start imap node-3, start imap node-4")
	c.finish()
	// Moves that are not repairs wait until safe mode ends, also after safe_mode_max.
	c.restraints.SafeMode, c.noFailures, c.now = safeMode(true), false, c.now.Add(time.Minute)
	mustHold(t, c.stepToward(targetOf("mail: node-1 node-2", "web: node-3", "imap for mail: node-3"), ""), "drain imap node-4", "SAFE_MODE_HOLDS")

	c = lostOne()
	node.Report(c.node("node-2"), "imap").CheckFailed = true
	mustHold(t, c.stepToward(two, "start imap node-3"), "start imap node-4", "SAFE_MODE_HOLDS")
	c.restraints.SafeMode = safeMode(true)
	c.stepToward(two, "start imap node-4")
}

func TestReasonsComeInTheirOrder(t *testing.T) {
	n := newNode("node-1", "a1")
	n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	m := &v1.Move{Node: "node-1", Service: "imap", Pool: "mail", Action: v1.Action_ACTION_START, Cause: repair}
	policy := &v1.Policy{Repair: v1.Automation_AUTOMATION_APPROVE}
	top := &v1.Topology{Policy: policy, Pools: []*v1.Pool{{Name: "mail", Services: []string{"imap"}}}}
	r := Restraints{Freezes: []*v1.Freeze{freezeOf("all", noon.Add(time.Hour))}, SafeMode: safeMode(false)}
	ask := func(want string) {
		t.Helper()
		w := newBuilder(newFacts(View{Now: noon, Topology: top, Target: targetOf("mail: node-1"), Nodes: []*v1.Node{n}, Restraints: r}))
		made, why := w.addUnlessHeld(move{Move: m, action: &action{kind: m.Action}, task: w.hosts[0].tasks[0]}) == added, ""
		if !made {
			why = reasons.Key(w.held[0].Why)
		}
		if made != (want == "") || !strings.HasPrefix(why, want) {
			t.Errorf("%v, %s, want %q", made, why, want)
		}
	}
	ask("FROZEN")
	r.Freezes = []*v1.Freeze{freezeOf("all", noon)} // the freeze has just expired
	ask("NODE_OBSERVES")
	n.Mode = v1.AgentMode_AGENT_MODE_ACT
	m.Cause = v1.Cause_CAUSE_REBALANCE
	ask("SAFE_MODE_HOLDS")
	r.SafeMode, m.Cause = nil, repair
	ask("POLICY_NEEDS_APPROVAL policy=repair")
	policy.Repair = v1.Automation_AUTOMATION_OFF
	ask("POLICY_OFF policy=repair")
	r.Open = true // a rollout that the operator ordered does not approve repairs
	ask("POLICY_OFF policy=repair")
	r.Approvals = []*v1.Approval{{Cause: repair, Rejected: true, Moves: []*v1.Move{proto.CloneOf(m)}}}
	ask("POLICY_OFF policy=repair")
	r.Approvals[0].Rejected = false
	ask("")
	for _, other := range []func(m *v1.Move){
		func(m *v1.Move) { m.Node = "node-2" }, func(m *v1.Move) { m.Service = "jmap" }, func(m *v1.Move) { m.Pool = "web" },
		func(m *v1.Move) { m.StandIn = true }, func(m *v1.Move) { m.Action = v1.Action_ACTION_UNDRAIN },
	} {
		r.Approvals[0].Moves[0] = proto.CloneOf(m)
		other(r.Approvals[0].Moves[0])
		ask("POLICY_OFF policy=repair")
	}
	m.Cause = rebalance
	ask("")
	policy.Rebalance = v1.Automation_AUTOMATION_APPROVE
	ask("") // the operator's rollout is in progress
	r.Open = false
	ask("POLICY_NEEDS_APPROVAL policy=rebalance")
	policy.Rebalance = v1.Automation_AUTOMATION_AUTO
	ask("")
}

func TestNobodyWaitsForANodeWhoseAgentDoesNothing(t *testing.T) {
	c := pairOf(t)
	c.adopt(topologyOf(count("mail", 2, "imap"), count("web", 1, "jmap")))
	c.node("node-4").Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	c.noFailures = false
	mustHold(t, c.stepToward(targetOf("mail: node-2 node-4", "web: node-3"), "drain imap node-1"), "start imap node-4", "NODE_OBSERVES node=node-4")
	// A start that a freeze holds back will be possible later, so the drain waits
	// for it.
	c = pairOf(t)
	c.adopt(topologyOf(count("mail", 2, "imap"), count("web", 1, "jmap")))
	c.restraints.Freezes = []*v1.Freeze{freezeOf("node:node-4", noon.Add(time.Hour))}
	mustHold(t, c.stepToward(targetOf("mail: node-2 node-4", "web: node-3"), ""), "start imap node-4", "FROZEN ")
}
