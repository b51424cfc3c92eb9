package topology

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/internal/mail/background"
	v1 "roster/proto/roster/v1"
)

func TestAPresetWithTasksIsValidUnderEverySchemaAndItsFileSaysTheSame(t *testing.T) {
	nodes, with := SampleNodes(10), PresetOptions{Tasks: true}
	for _, model := range Models() {
		top, err := with.Preset(model, nodes)
		if err != nil {
			t.Fatal(err)
		}
		source, _ := with.Source(model, nodes, true)
		read, err := Parse("preset.yaml", source)
		if err != nil || !proto.Equal(read, top) || ValidateUnder(2, read) != nil {
			t.Errorf("%s: %v\n%s", model, err, source)
		}
		if slices.ContainsFunc(background.All(), func(name string) bool { return !slices.Contains(Placed(top), name) }) {
			t.Errorf("%s places %v", model, Placed(top))
		}
	}
}

func TestAPresetHasNoPushForNodesThatListOnlyTheOtherTasks(t *testing.T) {
	for _, listed := range [][]string{background.Queued(), background.All()} {
		nodes := SampleNodes(10)
		AddTasks(nodes, &v1.Topology{Pools: []*v1.Pool{{Services: listed}}})
		top, err := PresetOptions{Tasks: true}.Preset(unified, nodes)
		if err != nil || slices.Contains(Placed(top), background.Push) != slices.Contains(listed, background.Push) {
			t.Errorf("for %v it places %v (%v)", listed, Placed(top), err)
		}
	}
}
