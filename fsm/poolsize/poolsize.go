// Package poolsize has the rules on pools that Apply and plans share: which nodes a pool accepts, and
// the size in force of one with `scale`. It must not know the load: package server/leader/scale decides
// from that. The package is frozen: a change of its results needs a schema.
package poolsize

import (
	"cmp"
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Find returns the record of a pool, or nil.
func Find(sizes []*v1.PoolSize, pool string) *v1.PoolSize {
	return slice.Find(sizes, (*v1.PoolSize).GetPool, pool)
}

// Within returns the nearest size that a pool of an effective topology may have. That is at least
// its min, and the floor of each service that no other pool has.
func Within(top *v1.Topology, pool *v1.Pool, size uint32) uint32 {
	size = max(size, pool.GetScale().GetMin())
	for _, s := range top.GetServices() {
		has := func(p *v1.Pool) bool { return slices.Contains(p.GetServices(), s.GetName()) }
		if has(pool) && !slices.ContainsFunc(top.GetPools(), func(p *v1.Pool) bool { return p.GetName() != pool.GetName() && has(p) }) {
			size = max(size, s.GetFloor())
		}
	}
	return min(size, pool.GetScale().GetMax())
}

// Leaves reports whether a node had to give up its slot in a pool before an order.
type Leaves func(*v1.Node, *v1.Pool) bool

// ForOrder returns the records with which an operator's order begins, sorted by pool. was and top
// are the effective topologies before and after it, and open says that another order is open.
//
// A pool that had no `scale` begins with the nodes that it has. So does a pool whose last change
// may still wait for approval, because the moves of an order need none. A node that leaves does not
// make such a pool larger, since its replacement may already have a slot.
func ForOrder(before []*v1.PoolSize, was, top *v1.Topology, open bool, nodes func() []*v1.Node, leaves Leaves) (after []*v1.PoolSize) {
	mayWait := !open && was.GetPolicy().GetRebalance() != v1.Automation_AUTOMATION_AUTO
	for _, pool := range top.GetPools() {
		if pool.GetScale() == nil {
			continue
		}
		old := Find(before, pool.GetName())
		has := old.GetSize()
		if old == nil || mayWait {
			has = Members(nodes(), pool.GetName())
		}
		if old != nil && has > old.GetSize() {
			stay := slice.Filter(nodes(), func(n *v1.Node) bool { return !leaves(n, pool) })
			has = max(old.GetSize(), Members(stay, pool.GetName()))
		}
		switch size := Within(top, pool, has); {
		case size == old.GetSize():
			after = append(after, old)
		case size == has:
			after = append(after, &v1.PoolSize{Pool: pool.GetName(), Size: size, Reason: reasons.New(reasons.SizeAsBefore)})
		default:
			after = append(after, &v1.PoolSize{Pool: pool.GetName(), Size: size, Reason: reasons.New(reasons.SizeFromTopology, "largest", reasons.Flag(size < has))})
		}
	}
	slices.SortFunc(after, func(a, b *v1.PoolSize) int { return cmp.Compare(a.GetPool(), b.GetPool()) })
	return after
}

// Members counts the nodes that have a slot in a pool.
func Members(nodes []*v1.Node, pool string) (count uint32) {
	for _, n := range nodes {
		if slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
			return a.GetPool() == pool && !a.GetStandIn() && a.GetWanted() == v1.Wanted_WANTED_SERVING
		}) {
			count++
		}
	}
	return count
}
