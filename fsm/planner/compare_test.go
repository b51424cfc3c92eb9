package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func never() bool { return false }

func listed(text string) []*v1.Node { return must(topology.ParseNodes("nodes", []byte(text))) }

// serving returns nodes that serve the preset of a model.
func serving(model string, nodes []*v1.Node) *whatif.Cluster {
	return must(whatif.Offline(nodes, must(topology.Preset(model, nodes)), time.Unix(1e9, 0)))
}

func row(r *v1.CompareModelsResponse, model string) *v1.ModelComparison {
	return slice.Find(r.GetModels(), (*v1.ModelComparison).GetModel, model)
}

func TestEachRowAgreesWithThePlanAndTheLossesOfItsPreset(t *testing.T) {
	sites := map[string][]*v1.Node{
		"one":       topology.SampleNodes(1),
		"three":     topology.SampleNodes(3),
		"seven":     topology.SampleNodes(7),
		"ten":       topology.SampleNodes(10),
		"eighty":    topology.SampleNodes(80),
		"no places": listed(`- {id: "n-[1-6]"}`),
		"unequal":   listed("- {id: \"a-[1-4]\", region: a, capacity: 200}\n- {id: \"b-[1-3]\", region: b, services: [imap, smtp]}\n- {id: \"c-[1-2]\", region: b}"),
		"no jmap":   listed(`- {id: "n-[1-4]", services: [imap, smtp]}`),
		"no smtp":   listed(`- {id: "n-[1-4]", services: [imap, jmap, webdav]}`),
		"own disks": listed(`- {id: "n-[1-5]", zone: z, storage: local}`),
	}
	for name, nodes := range sites {
		t.Run(name, func(t *testing.T) {
			c := serving("unified", nodes)
			response := must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never))
			if got := slice.Map(response.GetModels(), (*v1.ModelComparison).GetModel); !slices.Equal(got, topology.Models()) || response.GetCurrentModel() != "unified" {
				t.Fatalf("the rows are %v, and the current model is %q", got, response.GetCurrentModel())
			}
			for _, m := range response.GetModels() {
				checkRow(t, c, m)
			}
		})
	}
}

// checkRow takes the long way: it writes the preset, parses it, plans it, and asks Survive.
func checkRow(t *testing.T, c *whatif.Cluster, m *v1.ModelComparison) {
	t.Helper()
	if m.GetFits() == (len(m.GetObstacles()) > 0) {
		t.Errorf("%s: fits is %t, with the obstacles %v", m.GetModel(), m.GetFits(), m.GetObstacles())
	}
	source, err := topology.PresetSource(m.GetModel(), c.Nodes, false)
	if err != nil {
		if m.GetFits() || m.GetMoves() != nil {
			t.Errorf("there is no preset (%v), and the row is %v", err, m)
		}
		return
	}
	preset := must(topology.Parse("preset", source))
	plan := must(c.Plan(preset))
	moves := m.GetMoves()
	if m.GetSource() != string(source) || !proto.Equal(moves.GetSummary(), plan.GetSummary()) ||
		int(moves.GetWaves()) != len(plan.GetWaves()) || !slices.Equal(moves.GetNeeds(), plan.GetNeeds()) {
		t.Errorf("%s: the moves are %v, and the plan has %v in %d waves", m.GetModel(), moves, plan.GetSummary(), len(plan.GetWaves()))
	}

	survived := must(c.Under(preset)).Survive(whatif.SurviveOptions{})
	for _, s := range survived.GetLosses()[0].GetServices() {
		got := slice.Find(m.GetServices(), (*v1.ServiceNodes).GetService, s.GetService()).GetNodes()
		if s.GetPart() == "" && got != s.GetBefore() {
			t.Errorf("%s: %s has %d nodes, and %d for Survive", m.GetModel(), s.GetService(), got, s.GetBefore())
		}
	}
	var got, want []string
	for _, losses := range m.GetLosses() {
		for _, i := range losses.GetInterruptions() {
			got = append(got, fmt.Sprint(i.GetKind(), i.GetLost()))
		}
	}
	for _, loss := range survived.GetFatalAtOnce() {
		want = append(want, fmt.Sprint(loss.GetKind(), loss.GetLost()[0]))
	}
	for _, loss := range survived.GetFatal() {
		if len(loss.GetUnreachable()) > 0 {
			want = append(want, fmt.Sprint(loss.GetKind(), loss.GetLost()[0]))
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if want = slices.Compact(want); !slices.Equal(got, want) {
		t.Errorf("%s: these losses interrupt: %v; for Survive: %v", m.GetModel(), got, want)
	}
}

func TestDovecotAndPostfixOnSeparateHostsHaveOnlyTheirServices(t *testing.T) {
	c := serving("paired", listed(`[{id: "d-[1-3]", services: [imap]}, {id: "p-[1-2]", services: [smtp]}]`))
	response := must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never))
	if got := response.GetCurrentModel(); got != "paired" {
		t.Errorf("the current model is %s", got)
	}
	for _, model := range []string{"service-specific", "weighted", "paired"} {
		m := row(response, model)
		services := slice.Map(m.GetServices(), (*v1.ServiceNodes).GetService)
		if !m.GetFits() || !slices.Equal(services, []string{"imap", "smtp-inbound", "smtp-outbound"}) {
			t.Errorf("%s has %v, with the obstacles %v", model, services, m.GetObstacles())
		}
	}
	if text := reasons.Text(row(response, "unified").GetObstacles()[0]); !strings.Contains(text, "; fix: choose the model service-specific, weighted or paired") {
		t.Errorf("unified: %s", text)
	}
}

func TestAModelWithFixedCountsDoesNotFitWhileANodeIsDrained(t *testing.T) {
	c := must(serving("unified", topology.SampleNodes(10)).WithDrains([]string{"node-1"}, nil))
	response := must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never))
	if paired := row(response, "paired"); paired.GetFits() || !strings.Contains(reasons.Text(paired.GetObstacles()[0]), "pool") {
		t.Errorf("paired: %v", paired)
	}
	if unified := row(response, "unified"); !unified.GetFits() || unified.GetServices()[0].GetNodes() != 9 {
		t.Errorf("unified: %v", unified)
	}
}

func TestASickNodeCountsAsItDoesForSurvive(t *testing.T) {
	c := serving("unified", topology.SampleNodes(5))
	sick := proto.CloneOf(c.Nodes[0])
	for _, report := range sick.GetReports() {
		report.CheckFailed = true
		report.Signals = []*v1.Signal{{Name: health.Works, Value: health.False, Passed: true}}
	}
	effect.Follow(c.Nodes[0], sick, c.Now)
	c.Nodes[0] = sick
	response := must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never))
	if imap := row(response, "unified").GetServices()[0]; imap.GetNodes() != 4 {
		t.Errorf("unified has %v", imap)
	}
	for _, m := range response.GetModels() {
		checkRow(t, c, m)
	}
}

func TestLoadSpreadsByCapacityAndAddsUpOnANode(t *testing.T) {
	c := serving("unified", listed("- {id: big, capacity: 200}\n- {id: \"small-[1-2]\"}"))
	load := []*v1.ServiceTotal{{Service: "imap", Metric: "sessions", Value: 400}, {Service: "jmap", Metric: "sessions", Value: 40}}
	got := row(must(CompareModels(c, &v1.CompareModelsRequest{Load: load}, nil, never)), "unified").GetBusiest()
	want := &v1.BusiestNode{Metric: "sessions", Node: "big", Value: 220, UnknownServices: []string{"smtp-inbound", "webdav"}}
	if len(got) != 1 || !proto.Equal(got[0], want) {
		t.Errorf("got %v, want only %v", got, want)
	}
}

func TestAServiceHasNoLoadIfOneOfItsNodesHasNoFigure(t *testing.T) {
	sessions := func(service string, value float64) *v1.Figure {
		return &v1.Figure{Service: service, Metric: "sessions", Value: value}
	}
	figures := map[string][]*v1.Figure{"node-1": {sessions("imap", 10), sessions("jmap", 7)}, "node-2": {sessions("imap", 30)}}
	c := serving("unified", topology.SampleNodes(2))
	got := must(CompareModels(c, &v1.CompareModelsRequest{}, figures, never)).GetLoad()
	if len(got) != 1 || !proto.Equal(got[0], &v1.ServiceTotal{Service: "imap", Metric: "sessions", Value: 40}) {
		t.Errorf("the load is %v", got)
	}
	if busiest := row(must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never)), "unified").GetBusiest(); len(busiest) > 0 {
		t.Errorf("without figures, the busiest node is %v", busiest)
	}
}

func TestServicesOnOnePortCountItsClientsOnce(t *testing.T) {
	nodes := topology.SampleNodes(1)
	for _, claim := range nodes[0].GetClaims().GetServices() {
		if claim.GetName() == "jmap" || claim.GetName() == "webdav" {
			claim.Endpoints = []*v1.Endpoint{{Host: "192.0.2.1", Port: 443}}
		}
	}
	figures := map[string][]*v1.Figure{"node-1": {{Service: "jmap", Metric: "sessions", Value: 50}, {Service: "webdav", Metric: "sessions", Value: 50}}}
	response := must(CompareModels(serving("unified", nodes), &v1.CompareModelsRequest{}, figures, never))
	if got := row(response, "unified").GetBusiest()[0].GetValue(); got != 50 {
		t.Errorf("the node has %g sessions", got)
	}
}

func BenchmarkAThousandNodes(b *testing.B) {
	c := serving("service-specific", topology.SampleNodes(1000))
	for b.Loop() {
		must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never))
	}
}
