package fsm

import (
	"bytes"
	"testing"
	"time"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestATopologyKeepsItsDefaultsUntilItIsAppliedAgain(t *testing.T) {
	b := withRollout(t)
	top := unified("imap")
	top.Dns = &v1.Dns{Zone: "z.test"}
	apply := &storev1.ApplyTopology{Topology: top, Source: []byte("the same")}
	has := func(s *State, idle, delay time.Duration) {
		t.Helper()
		e := s.Effective()
		if e.GetServices()[0].GetDrainIdle().AsDuration() != idle || e.GetPolicy().GetDrainDelay().AsDuration() != delay {
			t.Errorf("revision %d is %v", s.Topology().GetRevision(), e)
		}
	}
	restored := func() *State {
		m := New()
		if err := m.Restore(bytes.NewReader(snapshotOf(t, b.m))); err != nil {
			t.Fatal(err)
		}
		return m.State()
	}
	b.schema = schema.Fifth
	b.mustDo(apply)
	b.schema = schema.Sixth
	has(b.m.State(), 0, 5*time.Second)
	has(restored(), 0, 5*time.Second)

	if !b.mustDo(apply).GetChanged() || b.mustDo(apply).GetChanged() {
		t.Error("the same file must make exactly one more revision")
	}
	has(b.m.State(), 30*time.Second, 10*time.Second)
	has(restored(), 30*time.Second, 10*time.Second)
}

func TestAChangeOfSettingsFailsAWriteWithTheOldGeneration(t *testing.T) {
	b := withRollout(t)
	read := b.m.State().Node("node-1")
	label := func(value string) *storev1.UpdateNode {
		return &storev1.UpdateNode{Id: "node-1", ExpectedGeneration: new(read.GetGeneration()), SetLabels: map[string]string{"a": value}}
	}
	first := b.mustDo(label("first"))
	if why := b.do(label("second")).GetRefusal().GetReason(); why.GetCode() != reasons.StaleGeneration {
		t.Errorf("the second write got %v", why)
	}
	after := b.m.State().Node("node-1")
	if first.GetGeneration() != after.GetGeneration() || after.GetLabels()["a"] != "first" {
		t.Errorf("the answer has generation %d, and the node is %v", first.GetGeneration(), after)
	}
	if node.SetGeneration(after) != node.SetGeneration(read) || node.AgentLags(after) != node.AgentLags(read) {
		t.Errorf("the agent would get a new set: %v", after)
	}
}
