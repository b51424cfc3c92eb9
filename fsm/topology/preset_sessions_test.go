package topology

import (
	"testing"

	"google.golang.org/protobuf/proto"
)

func TestEachModelRebalancesSessionsOnlyOnRequest(t *testing.T) {
	nodes, err := ParseNodes("nodes.yaml", ExampleNodes())
	if err != nil {
		t.Fatal(err)
	}
	for _, model := range Models() {
		for _, with := range []PresetOptions{{}, {RebalanceSessions: true}} {
			want, err := with.Preset(model, nodes)
			if err != nil {
				t.Fatal(err)
			}
			source, _ := with.Source(model, nodes, false)
			got, err := Parse(model, source)
			if err != nil || !proto.Equal(got, want) || entryOf(got, "imap").GetRebalanceSessions() != with.RebalanceSessions {
				t.Errorf("%+v: %v\n%s", with, err, source)
			}
		}
	}
}
