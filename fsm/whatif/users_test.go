package whatif_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func mailboxPool(t *testing.T, keys string) *v1.Topology {
	parsed, err := topology.Parse("t.yaml", []byte("name: t\npools: [{name: p, services: [imap], "+keys+"}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

// dovecots returns a cluster behind a director, in which a and b serve, and c and d are spares. report may be nil.
func dovecots(t *testing.T, report func(node string) *v1.UserReport) *whatif.Cluster {
	nodes, err := topology.ParseNodes("nodes.yaml", []byte("[{id: a}, {id: b}, {id: c}, {id: d}]"))
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		if n.Claims.Services = []*v1.ServiceClaim{{Name: "imap", Daemon: "dovecot", Storage: "nfs", UserProxy: true}}; report != nil {
			n.Instance, n.Daemons = n.GetId(), []*v1.DaemonReport{{Name: "dovecot", Users: report(n.GetId())}}
		}
	}
	c, err := whatif.Offline(nodes, mailboxPool(t, "count: 2, nodes: [a, b]"), time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSurviveKnowsWhetherAgentsCanFence(t *testing.T) {
	survive := func(c *whatif.Cluster) *v1.SurviveResponse {
		c, err := c.Under(mailboxPool(t, "count: 2, users: by-name"))
		if err != nil {
			t.Fatal(err)
		}
		return c.Survive(whatif.SurviveOptions{})
	}
	for can, want := range map[bool]int{true: 0, false: 2} {
		fatal := survive(dovecots(t, func(string) *v1.UserReport { return &v1.UserReport{Store: "nfs", CanFence: can} })).GetFatal()
		if len(fatal) != want || want > 0 && fatal[0].GetUnreachable()[0].GetCode() != reasons.UsersStranded {
			t.Errorf("with fence %v, the fatal losses are %v", can, fatal)
		}
	}
	for _, id := range []string{"a", "b"} {
		report := func(string) *v1.UserReport {
			return &v1.UserReport{Store: "nfs", CanFence: true, FenceTests: map[string]bool{id: false}}
		}
		if fatal := survive(dovecots(t, report)).GetFatal(); len(fatal) != 1 || fatal[0].GetLost()[0] != id {
			t.Errorf("with a failed test for %s, the fatal losses are %v", id, fatal)
		}
	}
	if notes := reasons.Keys(survive(dovecots(t, nil)).GetLeftOut()); !slices.Contains(notes, reasons.FenceAssumed) {
		t.Errorf("for the nodes of a file, the notes are %v", notes)
	}
}

func TestTheOnlyNodeOfASharedStoreNeedsASecondOne(t *testing.T) {
	c := dovecots(t, nil)
	c.Nodes[0].Claims.Services[0].Storage = "other"
	fatal := c.Survive(whatif.SurviveOptions{}).GetFatal()
	if len(fatal) == 0 || !slices.Contains(reasons.Keys(fatal[0].GetFixes()), reasons.FixStorage+" services=imap store=other") {
		t.Errorf("the fatal losses are %v", fatal)
	}
}

func TestWithASilentMemberTheHostOfAnotherOneCannotBeFenced(t *testing.T) {
	c, err := dovecots(t, func(string) *v1.UserReport { return &v1.UserReport{Store: "nfs", CanFence: true} }).Under(mailboxPool(t, "count: 2, users: by-name"))
	if err != nil {
		t.Fatal(err)
	}
	c.Members = []*v1.Member{{Id: "m1", State: v1.MemberState_MEMBER_STATE_SILENT}, {Id: "m2"}, {Id: "m3"}}
	c.Nodes[1].HostMembers = []string{"m2"}
	stranded := func(l *v1.Loss) bool {
		return len(l.GetUnreachable()) == 1 && l.GetUnreachable()[0].GetDetails()[0].GetCode() == reasons.QuorumLost
	}
	answer := c.Survive(whatif.SurviveOptions{})
	if fatal := answer.GetFatal(); len(fatal) != 1 || !slices.Equal(fatal[0].GetLost(), []string{"b"}) || !stranded(fatal[0]) {
		t.Errorf("the fatal losses are %v", fatal)
	} else if fixes := reasons.Keys(fatal[0].GetFixes()); !slices.Equal(fixes, []string{reasons.FixRepairMembers + " members=m1"}) {
		t.Errorf("the fixes are %v", fixes)
	}
	for _, l := range answer.GetLosses() {
		if l.GetKind() == v1.LossKind_LOSS_KIND_MEMBERS && l.GetQuorum() {
			t.Errorf("the quorum survives the loss of %v", l.GetLost())
		}
	}
	if simulated, err := c.Simulate([]string{"a", "member:m3"}, false); err != nil || !stranded(simulated.GetLoss()) {
		t.Errorf("got %v, %v", simulated.GetLoss(), err)
	}
}

func TestANodeWithoutTheGuardGetsNoSlot(t *testing.T) {
	for name, odd := range map[string]*v1.UserReport{"old agent": nil, "fault": {Store: "nfs", Guard: &v1.UserGuard{Fault: "a line"}}} {
		c := dovecots(t, func(node string) *v1.UserReport {
			if node == "c" {
				return odd
			}
			return &v1.UserReport{Store: "nfs", Grouping: v1.Grouping_GROUPING_BY_NAME}
		})
		for _, keys := range []string{"count: 3, users: by-name", "count: 3"} {
			plan, err := c.Plan(mailboxPool(t, keys))
			if got := slice.Map(plan.GetSlots(), (*v1.Slot).GetNode); err != nil || !slices.Equal(got, []string{"a", "b", "d"}) {
				t.Errorf("%s, %s: %v, %v", name, keys, got, err)
			}
		}
	}
}

func TestNodesThatAreDownStillKeepAnUnguardedNodeFromStandingIn(t *testing.T) {
	c := dovecots(t, func(node string) *v1.UserReport {
		if node > "b" {
			return nil
		}
		return &v1.UserReport{Store: "nfs", Grouping: v1.Grouping_GROUPING_BY_NAME}
	})
	c, err := c.Under(mailboxPool(t, "count: 2"))
	if err != nil {
		t.Fatal(err)
	}
	simulated, err := c.Simulate([]string{"a", "b"}, false)
	if err != nil || slices.ContainsFunc(simulated.GetStages(), func(s *v1.Stage) bool { return len(s.GetWaves()) > 0 }) {
		t.Errorf("got %v, %v", simulated.GetStages(), err)
	}
}

func TestUsersAreRefusedOnNodesWithOldAgents(t *testing.T) {
	c := dovecots(t, func(string) *v1.UserReport { return nil })
	if _, err := c.Plan(mailboxPool(t, "count: 2, users: by-name")); !errors.Is(err, whatif.ErrUsers) {
		t.Errorf("got %v", err)
	}
}

func TestAPoolMayGrowForANodeThatAwaitsItsActivation(t *testing.T) {
	c := dovecots(t, nil)
	joined := slice.Find(c.Nodes, (*v1.Node).GetId, "d")
	joined.Mode, joined.NeedsPool = v1.AgentMode_AGENT_MODE_OBSERVE, true
	joined.Assignments = []*v1.Assignment{{Service: "imap", Node: "d", Wanted: v1.Wanted_WANTED_SERVING}}
	joined.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}}
	for keys, short := range map[string]bool{"count: 4": false, "count: 5": true} {
		plan, err := c.Plan(mailboxPool(t, keys))
		if err != nil || slices.Contains(plan.GetNeeds(), whatif.NeedAllowShortage) != short {
			t.Errorf("%s needs %v: %v", keys, plan.GetNeeds(), err)
		}
	}
}
