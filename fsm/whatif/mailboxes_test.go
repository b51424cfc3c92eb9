package whatif_test

import (
	"errors"
	"slices"
	"testing"

	"roster/fsm/eligible"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// withoutProxy returns the cluster of dovecots, as the last release allowed it.
func withoutProxy(t *testing.T, report func(string) *v1.UserReport) *whatif.Cluster {
	c := dovecots(t, report)
	for _, n := range c.Nodes {
		n.Claims.Services[0].UserProxy = false
	}
	return c
}

func startsIn(waves []*v1.Wave) (nodes []string) {
	for _, w := range waves {
		for _, m := range w.GetMoves() {
			if m.GetAction() == v1.Action_ACTION_START {
				nodes = append(nodes, m.GetNode())
			}
		}
	}
	return nodes
}

// startsAfterLoss returns the nodes that start a service after the loss of one.
func startsAfterLoss(t *testing.T, c *whatif.Cluster, lost string) (nodes []string) {
	simulated, err := c.Simulate([]string{lost}, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, stage := range simulated.GetStages() {
		nodes = append(nodes, startsIn(stage.GetWaves())...)
	}
	return nodes
}

func TestAStoreWithoutUsersKeepsItsDovecotsAndGetsNoFurtherOne(t *testing.T) {
	c := withoutProxy(t, nil)
	for keys, short := range map[string]bool{"count: 2": false, "all: true": false, "count: 3": true, "count: 2, nodes: [a, c]": true} {
		plan, err := c.Plan(mailboxPool(t, keys))
		if err != nil || len(startsIn(plan.GetWaves())) > 0 || slices.Contains(plan.GetNeeds(), whatif.NeedAllowShortage) != short {
			t.Errorf("%s: %v, %v", keys, plan, err)
		}
	}
	if starts := startsAfterLoss(t, c, "a"); len(starts) > 0 {
		t.Errorf("%v stand in", starts)
	}
	if why := eligible.RefusalAfterDrain(c.Topology, c.Nodes, c.Nodes[0]); why.GetCode() != reasons.SecondDovecot {
		t.Errorf("after a drain: %v", why)
	}
}

func TestBehindAProxyADovecotStandsIn(t *testing.T) {
	c, err := dovecots(t, nil).Under(mailboxPool(t, "count: 2"))
	if err != nil {
		t.Fatal(err)
	}
	c.Nodes[2].Claims.Services[0].UserProxy = false
	if starts := startsAfterLoss(t, c, "a"); !slices.Equal(starts, []string{"d"}) {
		t.Errorf("%v stand in", starts)
	}
}

func TestTheFirstTopologyGivesAStoreWithoutUsersOneDovecot(t *testing.T) {
	for _, runs := range []bool{false, true} {
		c := withoutProxy(t, nil)
		c.Topology = nil
		for _, n := range c.Nodes {
			if !runs {
				n.Assignments, n.Reports = nil, nil
			}
		}
		for keys, want := range map[string]error{"count: 1": nil, "count: 2": whatif.ErrMailboxes, "count: 2, users: by-name": nil} {
			if _, err := c.Plan(mailboxPool(t, keys)); !errors.Is(err, want) {
				t.Errorf("%s, with Dovecots that run %v: %v", keys, runs, err)
			}
		}
	}
}

func TestOfTwoDovecotsThatBeginTogetherOneStarts(t *testing.T) {
	c := withoutProxy(t, nil)
	for _, n := range c.Nodes {
		n.Assignments, n.Reports = nil, nil
	}
	target, err := placement.Place(c.Placement(c.Topology))
	if err != nil {
		t.Fatal(err)
	}
	if starts := startsIn(rollout.Plan(c.Rollout(c.Topology, target)).GetWaves()); len(starts) != 1 {
		t.Errorf("%v start", starts)
	}
}

func TestUsersStayOnWhileSeveralDovecotsServe(t *testing.T) {
	report := func(string) *v1.UserReport {
		return &v1.UserReport{Store: "nfs", Grouping: v1.Grouping_GROUPING_BY_NAME}
	}
	for _, keys := range []string{"count: 2, users: off", "count: 1, users: off"} {
		if _, err := withoutProxy(t, report).Plan(mailboxPool(t, keys)); !errors.Is(err, whatif.ErrMailboxes) {
			t.Errorf("%s: %v", keys, err)
		}
		if _, err := dovecots(t, report).Plan(mailboxPool(t, keys)); err != nil {
			t.Errorf("%s, behind a proxy: %v", keys, err)
		}
	}
}

func TestOnlyTheDovecotsThatATopologyAllowsGetClients(t *testing.T) {
	withClients := func(c *whatif.Cluster) []string {
		servers := c.Traffic(nil).Answer().GetBackends()[0].GetServers()
		return slice.Map(slice.Filter(servers, (*v1.BackendServer).GetGetsClients), (*v1.BackendServer).GetNode)
	}
	for name, change := range map[string]func(*whatif.Cluster){
		"no topology":          func(c *whatif.Cluster) { c.Topology = nil },
		"users have not begun": func(c *whatif.Cluster) { c.Topology.Pools[0].Users = v1.Grouping_GROUPING_BY_NAME },
		"b has no slot": func(c *whatif.Cluster) {
			c.Nodes[1].Mode, c.Topology.Pools[0].Nodes = v1.AgentMode_AGENT_MODE_OBSERVE, []string{"a"}
		},
	} {
		c, proxied := withoutProxy(t, nil), dovecots(t, nil)
		if got := withClients(c); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("of the nodes that served before, %v get clients", got)
		}
		change(c)
		change(proxied)
		if got := withClients(c); !slices.Equal(got, []string{"a"}) {
			t.Errorf("%s: %v get clients", name, got)
		}
		if got := withClients(proxied); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("%s, behind a proxy: %v get clients", name, got)
		}
	}
}

func TestNodesWithoutStorageKeepTheirServiceAndGetNoFurtherNode(t *testing.T) {
	c := dovecots(t, nil)
	for _, n := range c.Nodes {
		n.Claims.Services[0] = &v1.ServiceClaim{Name: "imap", Driver: "external"}
	}
	if plan, err := c.Plan(mailboxPool(t, "all: true")); err != nil || len(plan.GetSlots()) != 2 {
		t.Errorf("got %v, %v", plan, err)
	}
	if starts := startsAfterLoss(t, c, "a"); len(starts) > 0 {
		t.Errorf("%v stand in", starts)
	}
	c.Topology = nil
	if _, err := c.Plan(mailboxPool(t, "count: 2")); !errors.Is(err, whatif.ErrMailboxes) {
		t.Errorf("the first topology: %v", err)
	}
}
