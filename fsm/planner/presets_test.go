package planner

import (
	"slices"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

func TestAPresetHasUsersOnceADovecotHasItsGuard(t *testing.T) {
	for proven, want := range map[bool]v1.Grouping{false: v1.Grouping_GROUPING_UNSPECIFIED, true: v1.Grouping_GROUPING_BY_NAME} {
		nodes := topology.SampleNodes(3)
		nodes[0].Daemons = []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{Store: "nfs", Guard: &v1.UserGuard{Proven: proven}}}}
		with, nodes := ForPresets(topology.PresetOptions{}, nodes)
		if preset := must(with.Preset("paired", nodes)); preset.GetPools()[0].GetUsers() != want {
			t.Errorf("proven %t: %v", proven, preset.GetPools())
		}
	}
}

func TestGeographicSendsOnlyFromRegionsWithPTRRecords(t *testing.T) {
	nodes := topology.SampleNodes(10)
	for _, n := range nodes {
		n.Claims.Services = slice.Map(topology.KnownServices(), func(name string) *v1.ServiceClaim { return &v1.ServiceClaim{Name: name} })
		sender := &v1.Sender{HasPtr: n.GetRegion() == "a"}
		if !sender.GetHasPtr() {
			sender.Faults = []*v1.SenderFault{{Check: v1.SenderCheck_SENDER_CHECK_PTR}}
		}
		n.Daemons = []*v1.DaemonReport{{Name: "postfix", Sender: sender}}
	}
	with, nodes := ForPresets(topology.PresetOptions{}, nodes)
	var regions []string
	for _, p := range must(with.Preset("geographic", nodes)).GetPools() {
		if slices.Contains(p.GetServices(), "smtp-outbound") {
			regions = append(regions, p.GetWhere()["region"].GetValues()...)
		}
	}
	if !slices.Equal(regions, []string{"a"}) {
		t.Errorf("these regions send: %v", regions)
	}
}

func TestAModelThatLeavesAStoreWithoutANodeDoesNotFit(t *testing.T) {
	nodes := must(topology.ParseNodes("nodes.yaml", []byte(`[{id: "a-[1-3]", services: [imap], storage: nfs-a}, {id: "b-[1-2]", services: [imap], storage: nfs-b}]`)))
	current := must(topology.Parse("t.yaml", []byte(`{name: t, pools: [{name: a, services: [imap], all: true, nodes: ["a-[1-3]"]}, {name: b, services: [imap], all: true, nodes: ["b-[1-2]"]}]}`)))
	c := must(whatif.Offline(nodes, current, time.Unix(1e9, 0)))
	c.Written = current
	unified := row(must(CompareModels(c, &v1.CompareModelsRequest{}, nil, never)), "unified")
	if unified.GetFits() || !slices.Equal(unified.GetMoves().GetEndedServices(), []string{"nfs-b"}) {
		t.Errorf("unified is %v", unified)
	}
}
