package fsm

import (
	"testing"

	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAnUnplacedNodeLeavesNoRegionBehindSinceSchema4(t *testing.T) {
	for schema, want := range map[uint32]int{schema.Third: 1, schema.Fourth: 0} {
		b := initialised(t)
		b.schema = schema
		top := unified("imap")
		top.Dns = &v1.Dns{Zone: "z.test"}
		b.topology(top)
		observer := claims("imap")
		observer.Mode, observer.Region = v1.AgentMode_AGENT_MODE_OBSERVE, "elsewhere"
		b.register("node-1", observer)
		b.mustDo(&storev1.RemoveNode{Id: "node-1", Force: true})
		if got := b.m.State().FormerPlaces(); len(got) != want {
			t.Errorf("schema %d: the former places are %v, want %d", schema, got, want)
		}
	}
}
