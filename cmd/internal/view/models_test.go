package view_test

import (
	"strings"
	"testing"
	"time"

	"roster/cmd/internal/table"
	"roster/cmd/internal/view"
	"roster/fsm/planner"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/integration/rig/golden"
	v1 "roster/proto/roster/v1"
)

func TestTheComparisonOfModelsFitsEightyColumns(t *testing.T) {
	var screens strings.Builder
	load := []*v1.ServiceTotal{{Service: "imap", Metric: "sessions", Value: 9000}}
	for _, size := range []int{4, 10} {
		nodes := topology.SampleNodes(size)
		from, err := topology.Preset("unified", nodes)
		if err != nil {
			t.Fatal(err)
		}
		c, err := whatif.Offline(nodes, from, time.Unix(1e9, 0))
		if err != nil {
			t.Fatal(err)
		}
		response, err := planner.CompareModels(c, &v1.CompareModelsRequest{Load: load, Submission: size == 4}, nil, func() bool { return false })
		if err != nil {
			t.Fatal(err)
		}
		screens.WriteString(view.Models(view.Look{Width: 80}, response, view.Choice{Model: "paired", Live: true}) + "\n")
	}
	for line := range strings.SplitSeq(screens.String(), "\n") {
		if table.Width(line) > 80 {
			t.Errorf("this line is too wide: %s", line)
		}
	}
	golden.Compare(t, "testdata/models.txt", screens.String())
}
