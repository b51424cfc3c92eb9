package failover

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"roster/integration/cluster"
	"roster/integration/require"
	"roster/integration/site"
	v1 "roster/proto/roster/v1"
)

// plans has the keys that tests read from `roster plan list -o json`.
type plans struct {
	Plans []struct {
		ID    string `json:"id"`
		Cause string `json:"cause"`
		State string `json:"state"`
		Plan  struct {
			Waves []struct {
				Moves []move `json:"moves"`
			} `json:"waves"`
		} `json:"plan"`
	} `json:"plans"`
}

type move struct {
	Service string `json:"service"`
	Node    string `json:"node"`
	Action  string `json:"action"`
	Pool    string `json:"pool"`
	StandIn bool   `json:"stand_in"`
}

// byApproval loses the same nodes twice, first with automatic repair and then with
// repair by approval. The plan that waits for approval must have the moves that
// automatic repair made.
func byApproval(t *testing.T, model string) {
	t.Helper()
	nodes := site.Hosts(t)
	s := newSite(t, nodes)
	status := s.Apply(model, s.TopologyFile(model, nil))
	s.Watch(nodes)
	s.Watcher.Floors(site.FloorsOf(status))
	s.Watcher.Repair(true)
	before, baseline := s.MustAssignments(), status.Ready()
	webdav := site.NodesServing(before, "webdav")

	// Automatic repair.
	s.KillAgents("repair: auto", webdav...)
	s.UntilState("down", webdav...)
	s.Until(site.Bound, "webdav is served elsewhere", site.FloorsKept)
	var auto []site.Assignment
	for _, d := range s.MustAssignments() {
		if !slices.Contains(before, d) {
			auto = append(auto, d)
		}
	}
	s.Revive(webdav...)
	s.Watcher.Healed(webdav...)
	s.Until(site.Bound, "whole again", site.ReadyAgain(baseline))
	cluster.Until(t, site.Bound, "webdav is given back", func() error { return s.Same(before, nil) })

	// Repair by approval.
	s.Watcher.Repair(false)
	s.Apply(model, s.TopologyFile(model, func(top *v1.Topology) { top.Policy.Repair = v1.Automation_AUTOMATION_APPROVE }))
	before = s.MustAssignments()
	s.KillAgents("repair: approve", webdav...)
	s.UntilState("down", webdav...)
	var shown plans
	cluster.Until(t, site.Bound, "a plan waits", func() error {
		if err := s.JSON(&shown, "plan", "list"); err != nil {
			return err
		}
		if len(shown.Plans) != 1 || shown.Plans[0].State != "pending" || shown.Plans[0].Cause != "repair" {
			return fmt.Errorf("plans: %+v", shown)
		}
		return nil
	})
	cluster.HoldsFor(t, 4*site.DownAfter, "while the plan waits", func() error { return s.Same(before, nil) })
	var planned []site.Assignment
	for _, w := range shown.Plans[0].Plan.Waves {
		for _, m := range w.Moves {
			if m.Action != "start" {
				t.Errorf("the plan has a move %+v: only starts fix this", m)
			}
			planned = append(planned, site.Assignment{Node: m.Node, Service: m.Service, Pool: m.Pool, Wanted: "serving", StandIn: m.StandIn})
		}
	}
	inOrder := func(a, b site.Assignment) int { return strings.Compare(a.Node+"/"+a.Service, b.Node+"/"+b.Service) }
	slices.SortFunc(planned, inOrder)
	slices.SortFunc(auto, inOrder)
	if !slices.Equal(planned, auto) {
		t.Errorf("shown %+v, but by itself it did %+v", planned, auto)
	}
	if r := s.CLI("plan", "approve", "nonsense", "--yes"); r.Code != 1 {
		t.Errorf("approve of a plan that there is not: %s", r)
	}
	s.CLI("plan", "approve", shown.Plans[0].ID, "--yes").OK(t)
	s.Until(site.Bound, "webdav is served elsewhere", site.FloorsKept)
	if err := s.Same(before, func(d site.Assignment) bool { return slices.Contains(planned, d) }); err != nil {
		t.Errorf("after the approval: %v", err)
	}
	s.Revive(webdav...)
	s.Watcher.Healed(webdav...)
	s.Until(site.Bound, "whole again", site.ReadyAgain(baseline))
	s.Verdict()
}

func TestWithRepairByApprovalNothingMovesUntilTheShownPlanIsApproved(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	byApproval(t, "service-specific")
}

func TestRepairByApprovalDoesWhatItShowsInTheOtherModels(t *testing.T) {
	require.Slow(t)
	for _, model := range []string{"weighted", "paired", "geographic"} {
		byApproval(t, model)
	}
}
