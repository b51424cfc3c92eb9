package topology

import (
	"slices"
	"testing"
)

func TestEachModelCanHaveSubmission(t *testing.T) {
	nodes, err := ParseNodes("nodes.yaml", ExampleNodes())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		n.Claims.Services = nil // each can run all services
	}
	for _, model := range Models() {
		for _, with := range []bool{true, false} {
			top, err := PresetOptions{Submission: with}.Preset(model, nodes)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range top.GetPools() {
				if slices.Contains(p.GetServices(), "submission") != (with && slices.Contains(p.GetServices(), "smtp-outbound")) {
					t.Errorf("%s, with submission %t: %v", model, with, p)
				}
			}
		}
	}
}
