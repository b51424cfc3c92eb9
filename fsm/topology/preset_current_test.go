package topology

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// presetFrom returns the preset of a model in a cluster, as its file is read again.
func presetFrom(t *testing.T, current, model string, nodes []*v1.Node) (before, after *v1.Topology) {
	t.Helper()
	before, err := Parse("current.yaml", []byte(current))
	if err != nil {
		t.Fatal(err)
	}
	with := PresetOptions{Current: before}
	source, err := with.Source(model, nodes, false)
	if err != nil {
		t.Fatalf("%s: %v", model, err)
	}
	if after, err = Parse("preset.yaml", source); err != nil {
		t.Fatalf("%s: %v\n%s", model, err, source)
	}
	if direct, _ := with.Preset(model, nodes); !proto.Equal(direct, after) {
		t.Errorf("%s: the file differs from %v:\n%s", model, direct, source)
	}
	return before, after
}

func TestAPresetKeepsAllThatItsModelDoesNotDecide(t *testing.T) {
	const current = `
cluster: mail
name: mine
pools:
  - {name: all, services: [imap, pop3, managesieve, jmap, webdav, smtp, submission, chat], all: true, users: by-name}
  - {name: jobs, services: [housekeeping], count: 1, shared: true}
services:
  - {name: imap, floor: 2, drain_idle: 1m}
  - {name: chat, floor: 0}
policy: {down_after: 20s, rollout: {canary: 1}}
survives: {members: 1}
dns: {zone: cluster.example.org, ttl: 9s}
stores: [{name: db, where: {region: a}}]
`
	for _, model := range Models() {
		before, after := presetFrom(t, current, model, SampleNodes(10))
		if !slices.Equal(Placed(before), Placed(after)) || Model(after) != model {
			t.Errorf("%s has the model %s, and places %v", model, Model(after), Placed(after))
		}
		kept := withoutPools(after)
		if kept.Name = before.GetName(); !proto.Equal(kept, withoutPools(before)) {
			t.Errorf("%s has the keys %v", model, kept)
		}
		for _, p := range after.GetPools() {
			has := func(name string) bool { return slices.Contains(p.GetServices(), name) }
			if has("imap") != has("pop3") || has("imap") != has("managesieve") || has("smtp-outbound") != has("submission") {
				t.Errorf("%s: pool %s has %v", model, p.GetName(), p.GetServices())
			}
			if has("imap") && p.GetUsers() != v1.Grouping_GROUPING_BY_NAME {
				t.Errorf("%s: pool %s lacks `users`", model, p.GetName())
			}
		}
	}
}

func TestAServiceThatFewNodesRunKeepsNoNodeOutOfAPool(t *testing.T) {
	nodes := listedNodes(t, `[{id: "a-[1-2]", services: [imap, pop3]}, {id: "b-[1-4]", services: [imap]}]`)
	_, after := presetFrom(t, `{name: x, pools: [{name: old, services: [imap, pop3], count: 2}, {name: new, services: [imap], count: 4}]}`, "paired", nodes)
	if got := describePools(after); got != "mailbox(imap) 6, pop3(pop3) 2" || !after.GetPools()[1].GetShared() {
		t.Errorf("the pools are %v", after.GetPools())
	}
}

func TestAPoolOfAnotherServiceKeepsItsNodes(t *testing.T) {
	nodes := SampleNodes(10)
	nodes[0].Assignments = []*v1.Assignment{{Service: "chat", Pool: "mail"}}
	current := `{name: x, pools: [{name: mail, services: [chat], count: 1}, {name: rest, services: [imap], weight: 1}], services: [{name: chat}]}`
	_, after := presetFrom(t, current, "paired", nodes)
	var slots uint32
	for _, p := range after.GetPools() {
		slots += p.GetCount()
	}
	if own := poolsWith(after.GetPools(), "chat"); slots != 10 || len(own) != 1 || own[0].GetShared() {
		t.Errorf("the pools are %v", after.GetPools())
	}
}

func TestGeographicSendsOnlyFromWhereTheClusterMay(t *testing.T) {
	const readers = `{name: read, services: [imap], weight: 1}`
	for current, want := range map[string]string{
		`{name: x, pools: [{name: all, services: [smtp], count: 1}], services: [{name: smtp-outbound, requires: {egress: "yes"}}]}`: "c",
		`{name: x, pools: [{name: out, services: [smtp-outbound], count: 1, where: {egress: "yes"}}, ` + readers + `]}`:             "c",
		`{name: x, pools: [{name: out, services: [smtp-outbound], count: 1, where: {region: a}}, ` + readers + `]}`:                 "a",
		`{name: x, pools: [{name: out, services: [smtp-outbound, submission], count: 1, where: {region: b}}, ` + readers + `]}`:     "b",
	} {
		_, after := presetFrom(t, current, geographic, SampleNodes(10))
		if got := valuesInAll(poolsWith(after.GetPools(), "smtp-outbound"), "region"); !slices.Equal(got, []string{want}) || Model(after) != geographic {
			t.Errorf("after %s, these regions send: %v", current, got)
		}
	}
}

func TestAPresetSpreadsOverThePlacesThatItsNodesHave(t *testing.T) {
	for nodes, want := range map[string][]string{
		`[{id: "n-[1-9]"}]`:                                                                                       nil,
		`[{id: "n-[1-9]", region: a, zone: z}]`:                                                                   nil,
		`[{id: "n-[1-5]", zone: x}, {id: "m-[1-5]", zone: y}]`:                                                    {"zone"},
		`[{id: "n-[1-5]", region: a, zone: z}, {id: "m-[1-5]", region: b, zone: z}]`:                              {"region"},
		`[{id: "n-[1-5]", region: a, zone: x}, {id: "m-[1-5]", region: a, zone: y}, {id: o, region: b, zone: z}]`: {"region", "zone"},
	} {
		preset, err := Preset(paired, listedNodes(t, nodes))
		if err != nil || !slices.Equal(preset.GetPools()[0].GetSpread(), want) {
			t.Errorf("%s: %v, %v", nodes, preset.GetPools(), err)
		}
	}
}
