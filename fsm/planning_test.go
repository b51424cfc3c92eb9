package fsm

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"

	"roster/fsm/canonical"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// notForPlans has the fields of a node that plans do not depend on, or that
// sameForPlans compares only in part. Other fields have the effect of an operator's
// settings.
var notForPlans = []protoreflect.Name{
	"id", "settings", "state", "state_change_time", "assignments", "reports", "reported_generation", "agent_version", "host_members", "agent_capability", "register_time", "index",
	"assignment_index", "return_time", "flaps", "backoffs", "ahead", "host_freeze", "supersedes", "unconfirmed", "process", "address", "second_agent",
	"renamed_to", "trust", "boot_id", "daemons", "queue_move", "user_groups", "kept_services", "missed_heartbeats", "unproven",
}

func TestAFieldOfANodeOutdatesPlansUnlessItIsListed(t *testing.T) {
	fields := (&v1.Node{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		n := &v1.Node{}
		setField(n.ProtoReflect(), fields.Get(i))
		if name := fields.Get(i).Name(); sameForPlans(&v1.Node{}, n) != slices.Contains(notForPlans, name) {
			t.Errorf("%s: if plans depend on it, compare it in sameForPlans; otherwise list it in notForPlans", name)
		}
	}
}

func TestAnUpdateOfMoreThanLabelsConcernsTheLoop(t *testing.T) {
	fields := (&storev1.UpdateNode{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		c := &storev1.UpdateNode{}
		setField(c.ProtoReflect(), fields.Get(i))
		name := fields.Get(i).Name()
		if (&draft{}).concernsLoop(c) == slices.Contains([]protoreflect.Name{"id", "expected_generation", "set_labels", "remove_labels"}, name) {
			t.Errorf("%s: concernsLoop says otherwise", name)
		}
	}
}

// setField gives a field a value that no other field of the message gets.
func setField(m protoreflect.Message, field protoreflect.FieldDescriptor) {
	value := func(kind protoreflect.Kind) protoreflect.Value {
		switch kind {
		case protoreflect.BoolKind:
			return protoreflect.ValueOfBool(true)
		case protoreflect.EnumKind:
			return protoreflect.ValueOfEnum(1)
		case protoreflect.Uint32Kind:
			return protoreflect.ValueOfUint32(uint32(field.Number()))
		case protoreflect.Uint64Kind:
			return protoreflect.ValueOfUint64(uint64(field.Number()))
		}
		return protoreflect.ValueOfString(string(field.Name()))
	}
	switch {
	case field.IsMap():
		m.Mutable(field).Map().Set(value(field.MapKey().Kind()).MapKey(), value(field.MapValue().Kind()))
	case field.IsList() && field.Message() != nil:
		m.Mutable(field).List().AppendMutable()
	case field.IsList():
		m.Mutable(field).List().Append(value(field.Kind()))
	case field.Message() != nil:
		m.Mutable(field)
	default:
		m.Set(field, value(field.Kind()))
	}
}

func TestOnlyUnusedLabelsKeepTheLoopIndex(t *testing.T) {
	label := func(key string) *storev1.UpdateNode {
		return &storev1.UpdateNode{Id: "node-1", SetLabels: map[string]string{key: "1"}}
	}
	top := unified("imap")
	top.Pools[0].Where, top.Pools[0].Spread = labels("disk", "fast"), []string{"rack"}
	top.Services = []*v1.Service{{Name: "imap", Requires: labels("mail", "yes"), Floors: []*v1.Floor{{Min: 1, Per: "hall"}}}}
	for _, c := range []struct {
		name    string
		command proto.Message
		replans bool
	}{
		{"a label that the topology does not name", label("bench"), false},
		{"an end of such a label", &storev1.UpdateNode{Id: "node-1", RemoveLabels: []string{"old"}}, false},
		{"a label that a pool asks for", label("disk"), true},
		{"a label that a pool is spread over", label("rack"), true},
		{"a label that a service requires", label("mail"), true},
		{"a label by which nodes are divided for a floor", label("hall"), true},
		{"such a label and a capacity", &storev1.UpdateNode{Id: "node-1", SetLabels: map[string]string{"bench": "1"}, Capacity: proto.Uint32(7)}, true},
		{"a label of a node on which a service failed", &storev1.UpdateNode{Id: "node-2", SetLabels: map[string]string{"bench": "1"}}, true},
		{"a cordon", &storev1.CordonNode{Id: "node-1", Cordoned: true}, true},
		{"a pause", &storev1.PauseRollout{Paused: true}, true},
		{"leave to break floors", &storev1.ApplyTopology{Topology: top, Source: []byte("name: unified"), AllowBelowFloor: true}, true},
		{"a command that changes nothing", &storev1.CordonNode{Id: "node-1"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := initialised(t)
			b.nodes(2)
			b.mustDo(&storev1.UpdateNode{Id: "node-1", SetLabels: map[string]string{"old": "1"}})
			b.topology(top)
			b.mustDo(b.wave(start("node-2", "imap")))
			b.mustDo(b.reports("node-2", failing, "imap"))
			b.mustDo(b.wave(drain("node-2", "imap")))
			if len(b.m.State().Node("node-2").GetBackoffs()) != 1 {
				t.Fatal("nothing failed")
			}
			b.mustDo(c.command)
			if got := b.m.State().LoopIndex() == b.index; got != c.replans {
				t.Errorf("replans: %t, want %t", got, c.replans)
			}
		})
	}
}

// checkLoopIndex checks that the loop index shows every change of a record.
func checkLoopIndex(t *rapid.T, before, after *State) {
	records := func(s *State) (buf []byte) {
		_ = s.walk(func(r *storev1.SnapshotRecord) error {
			if r.GetHeader() == nil && r.GetEvent() == nil && r.GetRequest() == nil {
				buf = canonical.Append(buf, r.ProtoReflect())
			}
			return nil
		})
		return buf
	}
	if after.LoopIndex() != after.Index() && !slices.Equal(records(before), records(after)) {
		t.Fatalf("entry %d changed a record, and the loop index is %d", after.Index(), after.LoopIndex())
	}
}
