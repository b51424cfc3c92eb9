package scale

import (
	"math"
	"slices"
	"sort"
	"time"

	"roster/fsm/whatif"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Shares of a pool's capacity.
const (
	// Overloaded is the load above which a pool grows at once.
	Overloaded = 1.10
	// A pool also grows if its load stays above high for highBuckets.
	high, highBuckets = 1.05, 2
	// A pool shrinks only if its load is at most low, and a noisy one soon only if it is at most farBelow.
	low, farBelow = 0.90, 0.60
	// A load is steady if its peak is this many times as far from low as from its lowest value.
	steadyFactor = 8
	// rounding absorbs the errors of sums, so that 3 × 2,000 sessions need three nodes.
	rounding = 1 - 1e-9
)

// pool is one pool with `scale`, before a decision.
type pool struct {
	*v1.Pool
	record  *v1.PoolSize
	history *history
	placed  whatif.ResizedPool
	// automatic is true if its new nodes start without the operator.
	automatic bool
}

// perNode returns the load that one of its nodes should carry, on average.
func (p *pool) perNode() float64 {
	if p.placed.Capacity == 0 {
		return p.GetScale().GetTarget()
	}
	return p.carries(p.placed) / float64(p.placed.Nodes)
}

// carries returns the load that the nodes of a placement should carry.
func (p *pool) carries(placed whatif.ResizedPool) float64 {
	return p.GetScale().GetTarget() * float64(placed.Capacity) / 100
}

// share returns the share of its target that the pool would carry with a size.
func (p *pool) share(load float64, size uint32) float64 { return load / (p.perNode() * float64(size)) }

func (p *pool) nodesFor(load float64) uint32 {
	return uint32(min(math.Ceil(load*rounding/p.perNode()), math.MaxInt32))
}

// figures returns a reason that shows a load. It names a figure that the load has only in part.
func (p *pool) figures(code string, load Demand, args ...string) *v1.Reason {
	s := p.GetScale()
	if load.Capped.Node != "" {
		args = append(args, "capped", load.Capped.Node, "reported", reasons.Decimal(load.Capped.Load))
	}
	return reasons.New(code, append(args, "load", reasons.Decimal(load.Likely), "metric", s.GetMetric(), "target", reasons.Exact(s.GetTarget()))...)
}

// decision has the sizes while they are decided. k is the number of a pool.
type decision struct {
	pools []pool
	keeps *v1.Reason
	try   func(sizes []uint32) whatif.Resized
	sizes []uint32
	// why has the reason for each size that changed, and refusals the last reason against each growth.
	why, refusals []*v1.Reason
}

// decide returns the records that change. keeps and reserve are those of Input. try places the
// pools with other sizes.
func decide(pools []pool, keeps *v1.Reason, reserve bool, try func([]uint32) whatif.Resized) (changed []*v1.PoolSize) {
	d := &decision{pools: pools, keeps: keeps, try: try, sizes: make([]uint32, len(pools)), why: make([]*v1.Reason, len(pools)), refusals: make([]*v1.Reason, len(pools))}
	for k := range pools {
		// Placement gives a pool less than its size after nodes were removed.
		if d.sizes[k] = pools[k].placed.Wanted; d.sizes[k] < pools[k].record.GetSize() {
			d.why[k] = reasons.New(reasons.SizeDoesNotFit)
		}
	}
	goals := make([]uint32, len(pools))
	for k := range pools {
		if goals[k] = d.goal(k); keeps == nil && !reserve && goals[k] == 0 {
			d.shrink(k)
		}
	}
	d.grow(goals)
	for k := range pools {
		if next := d.record(k, goals[k]); next != nil {
			changed = append(changed, next)
		}
	}
	return changed
}

// with returns the sizes with another size for pool k.
func (d *decision) with(k int, size uint32) []uint32 {
	sizes := slices.Clone(d.sizes)
	sizes[k] = size
	return sizes
}

// waitToShrink returns for how many buckets the load must have been low. A large surplus, as after a
// burst, is given back soon. A small one is worth two moves only if the load is not likely to return.
func (p *pool) waitToShrink(size uint32) int64 {
	h := p.history
	recent := h.over(bucketsPerWait)
	peak, lowest := p.share(recent.highMost, size), p.share(recent.lowMost, size)
	steady := peak+steadyFactor*(peak-lowest) <= low && h.passed(h.reversed, keptBuckets)
	if peak*rounding <= farBelow || steady {
		return bucketsPerWait
	}
	return keptBuckets
}

// shrink gives a pool the smallest size that carries the peak of its wait. Its figures must have been
// complete for shrink_after.
func (d *decision) shrink(k int) {
	p, size := &d.pools[k], d.sizes[k]
	h := p.history
	if size <= p.GetScale().GetMin() || p.share(h.last.Most, size) > low || !h.passed(h.complete, bucketsPerWait) {
		return
	}
	wait := p.waitToShrink(size)
	if !h.settled(wait) {
		return
	}
	peak := h.over(wait).highMost
	least := max(p.nodesFor(peak), p.GetScale().GetMin())
	if p.share(peak, size) > low || least >= size {
		return
	}
	sizeAfter := func(steps int) uint32 { return size - uint32(steps) }
	steps := sort.Search(int(size-least), func(steps int) bool {
		after := d.try(d.with(k, sizeAfter(steps+1)))
		return after.Refusal != nil || p.carries(after.Pools[p.GetName()]) < peak*rounding
	})
	if steps > 0 {
		window := reasons.Duration(time.Duration(wait) * h.width)
		d.sizes[k], d.why[k] = sizeAfter(steps), p.figures(reasons.SizeFollowsLoad, Demand{Likely: peak}, "window", window)
	}
}

// record returns the new record of a pool, or nil if the old one holds.
func (d *decision) record(k int, goal uint32) *v1.PoolSize {
	p, size := &d.pools[k], d.sizes[k]
	if d.keeps != nil {
		size = max(size, p.record.GetSize())
	}
	l := d.limitOf(k, size, goal)
	if size == p.record.GetSize() && l.same(p.recordedLimit()) {
		return nil
	}
	return &v1.PoolSize{Pool: p.GetName(), Size: size, Reason: d.why[k], Limit: l.reason, Needed: l.needed, Missing: l.missing}
}
