package planner

import (
	"slices"
	"testing"

	"roster/fsm/topology"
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
		sender := &v1.Sender{Addresses: []string{"192.0.2.1"}}
		if n.GetRegion() != "a" {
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
