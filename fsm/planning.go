package fsm

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"

	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// PlanningIndex returns the index of the newest entry that changed the input of
// plans: the topology in force, the nodes, where they may serve, and their
// assignments. Since schema 5, a pause counts too. An operator who confirms a plan
// names this index. Apply refuses the plan if the index has changed.
//
// A node that is suspect for a moment does not change the index, because it
// keeps its slots and stays ready. Freezes, safe mode and failed services do
// not change it either: they affect when a move is made, not which moves the
// plan has.
func (s *State) PlanningIndex() uint64 { return s.planningIndex }

// LoopIndex returns the index of the newest entry that changed something that the
// leader's loop may read. While it stays the same, the loop need not plan again.
// Each member computes it for itself, so snapshots and hashes do not have it.
func (s *State) LoopIndex() uint64 { return s.loopIndex }

// noteChange updates the loop index after a command has changed a record. It ignores a
// command that changes only labels that no rule reads. Otherwise, thousands of label
// updates per second would each make the leader plan for all nodes.
func (d *draft) noteChange() {
	if c := d.env.GetCommand().GetUpdateNode(); c == nil || d.concernsLoop(c) {
		d.loopIndex = d.index
	}
}

func (d *draft) concernsLoop(c *storev1.UpdateNode) bool {
	matters := func(key string) bool { return d.texts[key] || slices.Contains(node.BuiltinLabels, key) }
	for key := range c.GetSetLabels() {
		if matters(key) {
			return true
		}
	}
	return c.Region != nil || c.Zone != nil || c.Capacity != nil || slices.ContainsFunc(c.GetRemoveLabels(), matters)
}

// textsOf returns all strings and map keys in a topology. The result includes the key of
// every label that the topology uses.
func textsOf(t *v1.Topology) map[string]bool {
	texts := map[string]bool{}
	_ = protorange.Range(t.ProtoReflect(), func(path protopath.Values) error { // the function returns no error
		at := path.Index(-1)
		if at.Step.Kind() == protopath.MapIndexStep {
			texts[at.Step.MapIndex().String()] = true
		}
		if text, ok := at.Value.Interface().(string); ok {
			texts[text] = true
		}
		return nil
	})
	return texts
}

// notePlanning updates the planning index if the change of a node affects
// plans. before is nil for a new node, after for a removed one.
func (d *draft) notePlanning(before, after *v1.Node) {
	if before == nil || after == nil || !sameForPlans(before, after) {
		d.planningIndex = d.index
	}
}

func sameForPlans(a, b *v1.Node) bool {
	return a.GetInstance() == b.GetInstance() && node.SetGeneration(a) == node.SetGeneration(b) && a.GetMode() == b.GetMode() && a.GetNeedsPool() == b.GetNeedsPool() &&
		(a.GetState() == v1.NodeState_NODE_STATE_DOWN) == (b.GetState() == v1.NodeState_NODE_STATE_DOWN) &&
		a.GetSettings().GetCordoned() == b.GetSettings().GetCordoned() &&
		(a.GetSettings().GetDrain() == nil) == (b.GetSettings().GetDrain() == nil) &&
		a.GetRegion() == b.GetRegion() && a.GetZone() == b.GetZone() && a.GetCapacity() == b.GetCapacity() &&
		maps.Equal(a.GetLabels(), b.GetLabels()) && slices.Equal(a.GetLocalData(), b.GetLocalData()) &&
		(a.GetClaims() == b.GetClaims() || proto.Equal(a.GetClaims(), b.GetClaims()))
}
