package fsm

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// RolloutOrder returns the operator's last order that moves services, or nil.
func (s *State) RolloutOrder() *storev1.RolloutOrder { return s.order }

// openOrder records the drain or undrain of a node as an order. The moves for that node need
// no approval. If another order is still open, the two are merged, and a pause applies to
// both.
func (d *draft) openOrder(before *v1.Node) {
	approvesAll := !d.since(schema.Third) || d.order.GetOpen() && len(d.order.GetNodes()) == 0
	if !d.order.GetOpen() {
		d.sizeForOrder(d.effective, before)
		d.order = &storev1.RolloutOrder{Open: true}
	}
	order := d.editOrder()
	order.Order = d.index
	if !approvesAll {
		order.Nodes = slices.Compact(slices.Sorted(slices.Values(append(slices.Clip(order.GetNodes()), before.GetId()))))
	}
}

// orderTopology records an operator's order to roll out a topology. It replaces
// an open order, but keeps the revision and the slots from which that order
// began. Callers must call it while the previous topology is still in force.
func (d *draft) orderTopology(effective *v1.Topology, allowBelowFloor bool) {
	d.sizeForOrder(effective, nil)
	before := d.order
	d.order = &storev1.RolloutOrder{Order: d.index, Open: true, AllowBelowFloor: allowBelowFloor}
	// The first topology has no canary, because there is no earlier one to go back to.
	if d.revision() > 0 && effective.GetPolicy().GetRollout().GetCanary() > 0 {
		d.order.Canary = &v1.Canary{}
		if d.since(schema.Fourth) {
			d.order.Canary.StartTime = d.env.GetTime()
			d.order.Canary.KnownEvidence = d.knownEvidence()
		}
	}
	// After an edit of a comment, there is nothing new to try. A new canary would
	// give the untested change to one more node.
	if d.since(schema.Fifth) && before.GetOpen() && proto.Equal(effective, d.effective) {
		d.order.Pause, d.order.Canary = before.GetPause(), before.GetCanary()
	}
	if before.GetOpen() && before.GetFromRevision() != 0 {
		d.order.FromRevision, d.order.StartSlots = before.GetFromRevision(), before.GetStartSlots()
		return
	}
	if d.order.FromRevision = d.revision(); d.revision() > 0 {
		d.order.StartSlots = d.slots()
	}
}

// slots returns the current slots of all nodes, sorted by pool and node.
func (d *draft) slots() []*v1.Slot {
	var slots []*v1.Slot
	for _, n := range d.nodes.list() {
		of := map[string]bool{}
		for _, a := range n.GetAssignments() {
			if hasSlot(a) && !of[a.GetPool()] {
				of[a.GetPool()] = true
				slots = append(slots, &v1.Slot{Pool: a.GetPool(), Node: n.GetId()})
			}
		}
	}
	slices.SortFunc(slots, func(a, b *v1.Slot) int {
		return cmp.Or(cmp.Compare(a.GetPool(), b.GetPool()), cmp.Compare(a.GetNode(), b.GetNode()))
	})
	return slots
}

// editOrder replaces the order with a shallow copy and returns the copy. The caller may set
// its fields, but must not change the messages and slices in it.
func (d *draft) editOrder() *storev1.RolloutOrder {
	o := d.order
	d.order = &storev1.RolloutOrder{
		Order: o.GetOrder(), Open: o.GetOpen(), AllowBelowFloor: o.GetAllowBelowFloor(), Pause: o.GetPause(),
		FromRevision: o.GetFromRevision(), StartSlots: o.GetStartSlots(), Aborting: o.GetAborting(), Canary: o.GetCanary(), Nodes: o.GetNodes(),
	}
	return d.order
}

// staleOrder refuses a decision of the leader about an order that is no longer
// the current one.
func (d *draft) staleOrder() *storev1.Result {
	return refused(codeAborted, reasons.StaleOrder, "order", reasons.Number(d.order.GetOrder()), "revision", reasons.Number(d.revision()))
}
