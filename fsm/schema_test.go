package fsm

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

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
	idle := unified("imap")
	idle.Services = []*v1.Service{{Name: "imap", DrainIdle: durationpb.New(time.Minute)}}
	if why := b.m.State().RefuseNewerSchema(Command(apply(idle))).GetRefusal().GetReason(); why.GetArgs()["keys"] != "drain_idle" {
		t.Errorf("a topology with a newer key: %v", why)
	}
	// If the command is in the log anyway, every member refuses it.
	b.refuse(reasons.SchemaNotRead, drain)
	if b.m.State().RefuseNewerSchema(Command(&storev1.CordonNode{})) != nil {
		t.Error("what all can read is refused")
	}
	if New().State().RefuseNewerSchema(Command(drain)) == nil {
		t.Error("a member that does not know the cluster's schema lets the command pass")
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

// In this test, both commands are features that need agents with capability 2.
func TestAFeatureThatNeedsNewerAgentsIsRefusedWithTheirNames(t *testing.T) {
	for _, name := range []protoreflect.FullName{"roster.store.v1.DrainNode.timeout", "roster.v1.ON_FAIL_REVERT"} {
		additions[name] = need{schema: 2, agents: 2}
		t.Cleanup(func() { delete(additions, name) })
	}
	b := initialised(t)
	for i, capability := range []uint32{0, 1, 2} {
		b.mustDo(&storev1.RegisterNode{Id: nodeID(i + 1), Instance: nodeID(i + 1), Claims: claims("imap"), Capability: capability})
	}
	reverts := unified("imap")
	reverts.Policy = &v1.Policy{Rollout: &v1.RolloutPolicy{OnFail: v1.OnFail_ON_FAIL_REVERT}}
	for _, c := range []struct {
		command proto.Message
		old     string
	}{
		{apply(reverts), "node-1,node-2"},
		{apply(unified("imap")), ""},
		{drainOf("node-2", time.Minute), "node-2"},
		{drainOf("node-3", time.Minute), ""},
	} {
		why := b.m.State().RefuseNewerSchema(Command(c.command)).GetRefusal().GetReason()
		if why.GetArgs()["nodes"] != c.old || (why.GetCode() == reasons.AgentsTooOld) != (c.old != "") {
			t.Errorf("%v: got %v, want the nodes %q", c.command, why, c.old)
		}
	}
}
