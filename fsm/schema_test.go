package fsm

import (
	"testing"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// In this test, DrainNode is the new feature of schema 2.
func TestANewSchemaIsWrittenOnceEveryMemberReadsIt(t *testing.T) {
	additions["roster.store.v1.Command.drain_node"] = need{schema: 2}
	t.Cleanup(func() { delete(additions, "roster.store.v1.Command.drain_node") })
	b := blank(t, standardLimits)
	b.schema = 1
	b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example", Schema: 1}})
	b.nodes(1)
	reads := func(id string, schema uint32) {
		t.Helper()
		m := member(id)
		m.MaxSchema = schema
		b.mustDo(&storev1.PutMember{Member: m})
	}
	reads("m1", 1)
	reads("m2", 1)
	reads("m1", 2)
	drain := &storev1.DrainNode{Id: "node-1", Drained: true}
	// The leader refuses to write the command, and names the member that cannot
	// read it.
	refusal := b.m.State().RefuseNewerSchema(Command(drain)).GetRefusal()
	if refusal.GetReason().GetCode() != reasons.SchemaNotRead || refusal.GetReason().GetArgs()["members"] != "name-m2" {
		t.Errorf("told %v", refusal)
	}
	// If the command is in the log anyway, every member refuses it.
	b.refuse(reasons.SchemaNotRead, drain)
	if b.m.State().RefuseNewerSchema(Command(&storev1.CordonNode{})) != nil || New().State().RefuseNewerSchema(Command(drain)) != nil {
		t.Error("what all can read is refused")
	}
	if got := records(t, snapshotOf(t, b.m))[0].GetHeader().GetSchema(); got != 1 {
		t.Errorf("a snapshot of schema %d, which m2 cannot read", got)
	}
	b.mustDo(&storev1.RemoveMember{Id: "m2"})
	b.wantEvent(EventClusterSchema, nil)
	if s := b.m.State(); s.Cluster().GetSchema() != 2 || s.RefuseNewerSchema(Command(drain)) != nil {
		t.Errorf("every member reads schema 2, and schema %d is written", s.Cluster().GetSchema())
	}
	old := member("m3")
	old.MaxSchema = 1
	b.refuse(reasons.SchemaNotRead, &storev1.PutMember{Member: old})
}
