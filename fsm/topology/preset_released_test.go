package topology

import (
	"fmt"
	"os"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

// describePools returns the name, the services and the size of each pool, in one line.
func describePools(top *v1.Topology) string {
	var pools []string
	for _, p := range top.GetPools() {
		size := fmt.Sprint(p.GetCount())
		if p.GetAll() {
			size = "all"
		} else if p.GetWeight() > 0 {
			size = fmt.Sprint("weight ", p.GetWeight())
		}
		pools = append(pools, fmt.Sprintf("%s(%s) %s", p.GetName(), strings.Join(p.GetServices(), " "), size))
	}
	return strings.Join(pools, ", ")
}

func listedNodes(t *testing.T, list string) []*v1.Node {
	t.Helper()
	nodes, err := ParseNodes("nodes.yaml", []byte(list))
	if err != nil {
		t.Fatal(err)
	}
	return nodes
}

// The file has the presets from before they could leave out a service. Repair the code, not the file.
func TestNodesThatHadAPresetGetTheSameOne(t *testing.T) {
	sites := []struct {
		name  string
		nodes []*v1.Node
	}{
		{"one", SampleNodes(1)},
		{"seven", SampleNodes(7)},
		{"23", SampleNodes(23)},
		{"two regions", listedNodes(t, `[{id: "n-[1-3]", region: north}, {id: "s-[1-5]", region: south}, {id: lost}]`)},
		{"one has all", listedNodes(t, `[{id: full}, {id: "n-[1-6]", services: [imap, smtp]}]`)},
		{"separate hosts", listedNodes(t, `[{id: "d-[1-4]", services: [imap, jmap]}, {id: "w-[1-2]", services: [jmap, webdav]}, {id: "p-[1-3]", services: [smtp]}]`)},
		{"unequal regions", listedNodes(t, `[{id: "a-[1-4]", region: a}, {id: "b-[1-3]", region: b, services: [imap, smtp]}, {id: "c-[1-3]", region: c}]`)},
	}
	var got strings.Builder
	for _, site := range sites {
		for _, model := range Models() {
			for _, with := range []PresetOptions{{}, {Tasks: true}} {
				if top, err := with.Preset(model, site.nodes); err == nil {
					fmt.Fprintf(&got, "%s, %s, tasks %t: %s\n", site.name, model, with.Tasks, describePools(top))
				}
			}
		}
	}
	want, err := os.ReadFile("testdata/released-presets.txt")
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the presets have changed; they are now:\n%s", got.String())
	}
}
