package main

import (
	"slices"
	"testing"

	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

func TestScriptsMayAppendToAPreset(t *testing.T) {
	t.Parallel()
	preset, err := verb(t, "topology", "preset", "paired", "--nodes", "10")
	if err != nil {
		t.Fatal(err)
	}
	for appended, want := range map[string]struct {
		extraPool bool
		services  []string
	}{
		"":                                      {false, nil},
		"survives: {nodes: 1}\n":                {false, nil},
		"services:\n  - {name: jmap, floor: 1}": {false, []string{"jmap"}},
		"  - {name: extra, services: [pop3], count: 1}\n":                                   {true, nil},
		"  - {name: extra, services: [pop3], count: 1}\nservices: [{name: pop3, floor: 1}]": {true, []string{"pop3"}},
	} {
		parsed, err := topology.Parse("preset.yaml", []byte(preset+appended))
		var services []string
		for _, s := range parsed.GetServices() {
			services = append(services, s.GetName())
		}
		extraPool := slices.ContainsFunc(parsed.GetPools(), func(p *v1.Pool) bool { return p.GetName() == "extra" })
		if err != nil || extraPool != want.extraPool || !slices.Equal(services, want.services) {
			t.Errorf("with %q: %v, %v", appended, parsed, err)
		}
	}
}

func TestASecondListOfServicesDropsNoSettings(t *testing.T) {
	t.Parallel()
	preset, err := verb(t, "topology", "preset", "paired", "--nodes", "10", "--rebalance-sessions")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := topology.Parse("preset.yaml", []byte(preset+"services: [{name: jmap, floor: 1}]\n")); err == nil {
		t.Error("the second list is accepted")
	}
}

func TestAPresetOfTheLastReleaseIsStillReadWithASecondList(t *testing.T) {
	t.Parallel()
	parsed, err := topology.Parse("preset.yaml", []byte(`name: unified
pools:
  - {name: everything, services: [imap, jmap], all: true}
# Generated. If the file has this key a second time, that one counts: services
services:
  - {name: imap, drain_idle: 30s}
# End of the generated lines.
services: [{name: jmap, floor: 2}]
`))
	if err != nil || len(parsed.GetServices()) != 1 || parsed.GetServices()[0].GetFloor() != 2 {
		t.Errorf("%v, %v", parsed, err)
	}
}
