package fsm

import (
	"testing"

	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestNodesWithOneAddressCountOnceForAWaveSinceSchema2(t *testing.T) {
	for schema, refusals := range map[uint32]int{schema.First: 0, schema.Second: 1} {
		b := blank(t, standardLimits)
		b.schema = schema
		b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example"}})
		b.topology(unified("imap"))
		copied := claims("imap")
		copied.Services[0].Endpoints[0].Host = "10.0.0.1"
		for _, id := range []string{"node-1", "node-2"} {
			b.register(id, copied)
			b.serve(id, "imap")
		}
		if got := b.do(b.wave(drain("node-1", "imap"))).GetParts(); len(got) != refusals {
			t.Errorf("schema %d: refused are %v", schema, got)
		}
	}
}
