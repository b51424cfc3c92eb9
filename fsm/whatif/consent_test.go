package whatif_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"roster/fsm/rollout"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func parsed(t *testing.T, file string) *v1.Topology {
	t.Helper()
	top, err := topology.Parse("test.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	return top
}

func settledOn(t *testing.T, nodes int, file string) *whatif.Cluster {
	t.Helper()
	var all []*v1.Node
	for i := range nodes {
		all = append(all, &v1.Node{Id: "n-" + string(rune('1'+i)), Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap"}, {Name: "jmap"}}}})
	}
	c, err := whatif.Offline(all, parsed(t, file), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// If a topology removes a service, its file no longer says how long sessions may
// last. The plan must then use the drain timeout from the topology before.
func TestAPlanSaysHowLongARemovedServiceDrains(t *testing.T) {
	c := settledOn(t, 3, "name: both\npools:\n  - {name: all, services: [imap, jmap], all: true}\nservices:\n  - {name: jmap, drain_timeout: 7m}\n")
	plan, err := c.Plan(parsed(t, "name: one\npools:\n  - {name: all, services: [imap], all: true}\n"))
	if err != nil {
		t.Fatal(err)
	}
	drains := 0
	for _, m := range rollout.PlanMoves(plan) {
		if m.GetAction() != v1.Action_ACTION_DRAIN {
			continue
		}
		if drains++; m.GetTimeout().AsDuration() != 7*time.Minute+5*time.Second {
			t.Errorf("%s on %s drains for %s", m.GetService(), m.GetNode(), m.GetTimeout().AsDuration())
		}
	}
	if drains != 3 {
		t.Errorf("%d drains", drains)
	}
	if !slices.Equal(plan.GetNeeds(), []string{whatif.NeedAllowEnd}) {
		t.Errorf("it needs %v", plan.GetNeeds())
	}
}

func TestOnlyADangerousChangeNeedsConsent(t *testing.T) {
	const zone = ", dns: {zone: z.test, services: [imap]}"
	const before = "{name: a, pools: [{name: all, services: [imap, jmap], all: true}]" + zone + "}"
	for after, want := range map[string]struct{ needs, ends []string }{
		"{name: a, pools: [{name: i, services: [imap], count: 3}, {name: j, services: [jmap], count: 2}]" + zone + "}": {},
		"{name: a, pools: [{name: all, services: [imap, jmap], count: 4}]" + zone + "}":                                {},
		"{name: a, pools: [{name: all, services: [imap, jmap], count: 3}]" + zone + "}":                                {needs: []string{whatif.NeedAllowStop}},
		"{name: a, pools: [{name: all, services: [imap, jmap], all: true}]}":                                           {[]string{whatif.NeedAllowEnd}, []string{"z.test"}},
		"{name: a, pools: [{name: all, services: [imap], all: true}], dns: {zone: other.test}}":                        {[]string{whatif.NeedAllowEnd}, []string{"jmap", "z.test"}},
	} {
		c := settledOn(t, 5, before)
		for i, n := range c.Nodes {
			n.Claims.Services[0].Endpoints = []*v1.Endpoint{{Host: fmt.Sprint("10.0.0.", i+1), Port: 143}}
		}
		plan, err := c.Plan(parsed(t, after))
		if err != nil || !slices.Equal(plan.GetNeeds(), want.needs) || !slices.Equal(plan.GetEnds(), want.ends) {
			t.Errorf("%s needs %v, and ends %v: %v", after, plan.GetNeeds(), plan.GetEnds(), err)
		}
	}
}

func TestTheNameForSPFEndsOnlyWithConsent(t *testing.T) {
	const rest = "name: a\npools: [{name: all, services: [smtp-outbound], all: true}]\ndns: {zone: z.test}\n"
	nodes := []*v1.Node{{Id: "n-1"}}
	c, err := whatif.Offline(nodes, parsed(t, rest+"services: [{name: smtp-outbound, domains: [example.org]}]"), time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	if plan, err := c.Plan(parsed(t, rest)); err != nil || !slices.Equal(plan.GetEnds(), []string{"_spf.z.test"}) {
		t.Errorf("it ends %v: %v", plan.GetEnds(), err)
	}
}

func TestAPlanSaysOnceThatStandInsMayLeaveARegion(t *testing.T) {
	const inA = "name: a\npools: [{name: a, services: [imap], count: 1, where: {region: a}}]\n"
	says := func(before, after string) bool {
		c, err := whatif.Offline(topology.SampleNodes(10), parsed(t, before), time.Unix(1e9, 0))
		if err != nil {
			t.Fatal(err)
		}
		plan, err := c.Plan(parsed(t, after))
		if err != nil {
			t.Fatal(err)
		}
		return slice.Find(plan.GetNotices(), (*v1.Reason).GetCode, reasons.StandInsLeaveRegion) != nil
	}
	const anywhere = "name: a\npools: [{name: a, services: [imap], count: 1}]\n"
	if !says(anywhere, inA) {
		t.Error("a new limit to a region has no notice")
	}
	if says(inA, inA+"policy: {down_after: 20s}") || says(anywhere, inA+"services: [{name: imap, requires: {region: a}}]") {
		t.Error("the notice is repeated, or stays beside `requires`")
	}
}
