package scale

import (
	"cmp"
	"math/bits"
	"slices"

	"roster/fsm/whatif"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// A pool gives nodes to one of equal priority if it then carries less than that one by this factor.
	fairness = 1.05
	// A pool gives nodes to any other if it then carries at most this share of its target.
	spare = 0.75
)

// steadyLoad returns the lower one of the last two demands, so that one wrong figure changes nothing.
func (p *pool) steadyLoad() Demand {
	last, before := p.history.last, p.history.before
	steady := last
	if before.Likely < last.Likely {
		steady = before
	}
	steady.Confirmed = min(last.Confirmed, before.Confirmed)
	return steady
}

// confirmedNodes returns the size for the load that no single figure causes. That is at least two,
// because only a second node can confirm the figure of the first.
func (p *pool) confirmedNodes() uint32 { return max(2, p.nodesFor(p.steadyLoad().Confirmed)) }

// goal returns the size to which a pool should grow, or 0 if its load asks for no more nodes.
func (d *decision) goal(k int) uint32 {
	p, size := &d.pools[k], d.sizes[k]
	load, h := p.steadyLoad(), p.history
	switch share := p.share(load.Likely, size); {
	case share*rounding > Overloaded:
	case share > high && h.passed(h.began, highBuckets) && p.share(h.over(highBuckets).lowLikely, size) > high:
	default:
		return 0
	}
	most := p.GetScale().GetMax()
	if p.confirmedNodes() < most {
		most--
	}
	return max(size, min(p.nodesFor(load.Likely), most))
}

// grow brings the pools as near to their goals as the nodes allow. Higher priority comes first, and
// then higher load. Steps begin large and are halved, so large pools need few trials.
func (d *decision) grow(goals []uint32) {
	all, gap := slices.Clone(d.sizes), uint32(0)
	for k, goal := range goals {
		all[k] = max(all[k], goal)
		gap = max(gap, all[k]-d.sizes[k])
	}
	if gap == 0 {
		return
	}
	if d.refusal(all, -1) == nil {
		d.sizes, gap = all, 0
	}
	for step := uint32(1) << bits.Len32(gap) >> 1; step > 0; step /= 2 {
		clear(d.refusals)
		for k := d.neediest(goals, step); k >= 0; k = d.neediest(goals, step) {
			d.refusals[k] = d.add(k, step)
		}
	}
	for k := range d.pools {
		if p := &d.pools[k]; d.sizes[k] > p.placed.Wanted {
			d.why[k] = p.figures(reasons.SizeFollowsLoad, p.steadyLoad())
		}
	}
}

// refusal returns why the pools may not have these sizes, or nil. Only pool k may get capacity
// from other pools with `scale`; with -1, none may.
func (d *decision) refusal(sizes []uint32, k int) *v1.Reason {
	after := d.try(sizes)
	if after.Takes && d.keeps != nil {
		return d.keeps
	}
	if after.Refusal != nil {
		return after.Refusal
	}
	// Only the placement shows what a pool loses: it may be its largest node, even at the same size.
	before := d.try(d.sizes)
	for j, p := range d.pools {
		kept := after.Pools[p.GetName()]
		if j != k && kept.Capacity < before.Pools[p.GetName()].Capacity && (k < 0 || !d.gives(p, kept, sizes[j], k, sizes[k])) {
			return cmp.Or(d.keeps, reasons.New(reasons.PoolKeepsNodes, "pool", p.GetName()))
		}
	}
	return nil
}

// neediest returns the pool that gets the next nodes, or -1.
func (d *decision) neediest(goals []uint32, step uint32) int {
	best := -1
	for k := range d.pools {
		if d.sizes[k]+step <= goals[k] && d.refusals[k] == nil && (best < 0 || d.compareNeed(k, best) > 0) {
			best = k
		}
	}
	return best
}

func (d *decision) compareNeed(a, b int) int {
	x, y := &d.pools[a], &d.pools[b]
	return cmp.Or(cmp.Compare(x.GetPriority(), y.GetPriority()), cmp.Compare(x.share(x.steadyLoad().Likely, d.sizes[a]), y.share(y.steadyLoad().Likely, d.sizes[b])))
}

// add gives pool k more nodes, or returns why it cannot. They come from the free nodes or the pools
// without `scale` if possible, and else from the pool with `scale` that needs them least.
func (d *decision) add(k int, step uint32) *v1.Reason {
	sizes := d.with(k, d.sizes[k]+step)
	refusal := d.refusal(sizes, k)
	if refusal == nil {
		d.sizes = sizes
		return nil
	}
	var givers []int
	for j, p := range d.pools {
		if j != k && d.sizes[j] >= p.GetScale().GetMin()+step && d.gives(p, p.placed, d.sizes[j]-step, k, sizes[k]) {
			givers = append(givers, j)
		}
	}
	slices.SortStableFunc(givers, d.compareNeed)
	for _, j := range givers {
		sizes[j] -= step
		if d.refusal(sizes, k) == nil {
			p := &d.pools[j]
			d.sizes, d.why[j] = sizes, p.figures(reasons.SizeGivenAway, p.history.last, "to", d.pools[k].GetName())
			return nil
		}
		sizes[j] += step
	}
	return refusal
}

// gives reports whether a pool may be left with some nodes, so that pool k reaches a size. It compares
// its expected load with the present load of k, so k cannot have to give them back while the loads stay.
// The nodes that are left count as the average node of kept.
func (d *decision) gives(from pool, kept whatif.ResizedPool, left uint32, k int, size uint32) bool {
	to, h := &d.pools[k], from.history
	expected := h.expected()
	if left >= from.placed.Wanted && kept.Capacity >= from.placed.Capacity { // it keeps what it had before this decision
		expected = from.steadyLoad().Likely
	} else if d.keeps != nil || !h.passed(h.complete, 1) || to.confirmedNodes() < size {
		return false
	}
	from.placed = kept
	switch {
	case from.GetPriority() < to.GetPriority():
		return true
	case from.GetPriority() == to.GetPriority() && from.share(expected, left)*fairness < to.share(to.steadyLoad().Likely, size-1):
		return true
	}
	return from.share(h.over(1).highMost, left) <= spare && h.passed(h.grown, bucketsPerWait)
}
