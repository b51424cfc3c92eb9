package fsm

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/poolsize"
	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// PoolSizes returns the sizes in force of the pools with `scale`, sorted by pool. Callers must not
// change the slice.
func (s *State) PoolSizes() []*v1.PoolSize { return s.sizes }

// KeepsSizes returns why no pool may give up a node now, or nil. Since schema 3, a maintenance holds
// the sizes only while services move for it. So one that waits for its operator holds nothing.
func (c *core) KeepsSizes() *v1.Reason {
	switch {
	case c.safeMode != nil:
		return reasons.New(reasons.SizesKept)
	case maintenance.Active(c.maintenance) && (c.order.GetOpen() || c.cluster.GetSchema() < schema.Third):
		return reasons.New(reasons.SizesKept, "during", "maintenance")
	case c.order.GetOpen():
		return reasons.New(reasons.SizesKept, "during", "rollout")
	}
	return nil
}

// resizePools stores the leader's decision on the sizes of pools: all of them, or none.
func (d *draft) resizePools(c *storev1.ResizePools) *storev1.Result {
	if c.GetBasis() != d.planningIndex {
		return refused(codeAborted, reasons.ChangedWhilePlanning)
	}
	for _, s := range c.GetSizes() {
		old := poolsize.Find(d.sizes, s.GetPool())
		switch {
		case old == nil || s.GetSize() != poolsize.Within(d.effective, d.pool(s.GetPool()), s.GetSize()):
			return invalid(fmt.Errorf("pool %.80q may not have %d nodes", s.GetPool(), s.GetSize()))
		case len(s.GetEmptiest()) > d.limits.nodes || slices.ContainsFunc(s.GetEmptiest(), func(id string) bool { return d.nodes.get(id) == nil }):
			return invalid(fmt.Errorf("the size of pool %s names nodes that are not registered", s.GetPool()))
		case s.GetSize() < old.GetSize() && d.KeepsSizes() != nil:
			return refused(codeAborted, reasons.ChangedWhilePlanning)
		}
	}
	sizes := slices.Clone(d.sizes)
	for _, s := range c.GetSizes() {
		at := slices.Index(sizes, poolsize.Find(sizes, s.GetPool()))
		sizes[at] = d.resize(sizes[at], s)
	}
	changed := !slices.Equal(sizes, d.sizes)
	d.sizes = sizes
	return &storev1.Result{Changed: changed}
}

// resize returns the record that replaces old, and emits its events. old may be nil.
func (d *draft) resize(old, wanted *v1.PoolSize) *v1.PoolSize {
	next := &v1.PoolSize{
		Pool: wanted.GetPool(), Size: wanted.GetSize(), ChangeTime: old.GetChangeTime(), Reason: old.GetReason(), Emptiest: old.GetEmptiest(),
		Limit: boundReason(wanted.GetLimit()), Needed: wanted.GetNeeded(), Missing: wanted.GetMissing(),
	}
	if next.GetSize() != old.GetSize() {
		next.ChangeTime, next.Reason, next.Emptiest = d.env.GetTime(), boundReason(wanted.GetReason()), wanted.GetEmptiest()
		d.planningIndex = d.index
	}
	if old != nil && next.GetSize() != old.GetSize() {
		kind := EventPoolGrows
		if next.GetSize() < old.GetSize() {
			kind = EventPoolShrinks
		}
		message := reasons.OfEvent(kind, "from", reasons.Number(old.GetSize()), "to", reasons.Number(next.GetSize()))
		d.emit(&v1.Event{Kind: kind, Pool: next.GetPool(), Message: message, Reason: next.GetReason()})
	}
	if next.GetLimit() != nil && next.GetLimit().GetCode() != old.GetLimit().GetCode() {
		d.emit(&v1.Event{Kind: EventPoolLimited, Pool: next.GetPool(), Reason: next.GetLimit()})
	}
	if proto.Equal(next, old) {
		return old
	}
	return next
}

// sizeForOrder sets the sizes with which an operator's order begins. Callers must call it while
// the previous topology and order are still in force. ordered is the node of a drain or undrain as
// it was before, or nil.
func (d *draft) sizeForOrder(effective *v1.Topology, ordered *v1.Node) {
	sizes := poolsize.ForOrder(d.sizes, d.effective, effective, d.order.GetOpen(), d.nodes.list, func(n *v1.Node, p *v1.Pool) bool {
		if n.GetId() == ordered.GetId() {
			n = ordered
		}
		return d.since(schema.Third) && node.SlotGone(n, p.GetServices(), d.effective.GetPolicy(), d.now())
	})
	for i, s := range sizes {
		sizes[i] = d.setSize(s)
	}
	d.sizes = sizes
}

// setSize is like resize, for a size that does not come from the load. Since schema 3 the limit
// stays, because only the leader can tell that it has ended.
func (d *draft) setSize(wanted *v1.PoolSize) *v1.PoolSize {
	old := poolsize.Find(d.sizes, wanted.GetPool())
	if wanted != old && d.since(schema.Third) {
		wanted.Limit, wanted.Needed, wanted.Missing = old.GetLimit(), old.GetNeeded(), old.GetMissing()
	}
	return d.resize(old, wanted)
}
