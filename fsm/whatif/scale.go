package whatif

import (
	"fmt"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	"roster/fsm/placement"
	"roster/fsm/poolsize"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// SizesUnder returns the sizes in force under a topology. If it is only planned, these are the
// sizes right after applying it.
func (c *Cluster) SizesUnder(effective *v1.Topology) []*v1.PoolSize {
	if effective == c.Topology || len(c.Sizes) > 0 && proto.Equal(effective, c.Topology) {
		return c.Sizes
	}
	return c.sizesForOrder(effective)
}

func (c *Cluster) sizesForOrder(effective *v1.Topology) []*v1.PoolSize {
	nodes := func() []*v1.Node { return c.Nodes }
	return poolsize.ForOrder(c.Sizes, c.Topology, effective, c.Restraints.Open, nodes, func(n *v1.Node, p *v1.Pool) bool {
		return node.SlotGone(n, p.GetServices(), c.Topology.GetPolicy(), c.Now)
	})
}

// Resized is the placement with other sizes of the pools with `scale`.
type Resized struct {
	// Pools has every pool, by name.
	Pools map[string]ResizedPool
	// Takes is true if a pool without `scale` gives up a node.
	Takes bool
	// Refusal says why these sizes must not come into force; nil if they may.
	Refusal *v1.Reason
}

// ResizedPool has the nodes of one pool.
type ResizedPool struct {
	// Wanted is its size, as far as the other pools leave room for it.
	Wanted uint32
	// Nodes and Live count its filled slots, and those on nodes that are not down.
	Nodes, Live uint32
	// Capacity is the sum over its filled slots.
	Capacity uint64
}

// Resizer compares other sizes with those in force. One goroutine may use it at a time.
type Resizer struct {
	// Now is the placement with the sizes in force.
	Now    Resized
	c      *Cluster
	target *placement.Target
	nodes  map[string]*v1.Node
	// unkept is the number of promises that are broken now, or -1 before it is needed.
	unkept int
}

// Resizer returns a Resizer for the topology in force. The error wraps placement.ErrImpossible.
func (c *Cluster) Resizer() (*Resizer, error) {
	target, err := c.place(c.Topology)
	if err != nil {
		return nil, fmt.Errorf("place the pools: %w", err)
	}
	r := &Resizer{c: c, target: target, nodes: make(map[string]*v1.Node, len(c.Nodes)), unkept: -1}
	for _, n := range c.Nodes {
		r.nodes[n.GetId()] = n
	}
	r.Now = r.count(target)
	return r, nil
}

func (r *Resizer) count(target *placement.Target) Resized {
	pools := map[string]ResizedPool{}
	for _, s := range target.Sizes {
		pools[s.Pool] = ResizedPool{Wanted: s.Wanted, Nodes: s.Got}
	}
	for _, slot := range target.Slots {
		p, n := pools[slot.GetPool()], r.nodes[slot.GetNode()]
		if p.Capacity += uint64(n.GetCapacity()); node.Live(n) {
			p.Live++
		}
		pools[slot.GetPool()] = p
	}
	return Resized{Pools: pools}
}

// Try places the pools with other sizes, one for each pool with `scale`. It refuses sizes that
// leave a slot empty, take a pool below its min, or make a floor, a store or `survives` worse.
func (r *Resizer) Try(sizes []*v1.PoolSize) Resized {
	then := *r.c
	then.Sizes = sizes
	target, err := then.place(then.Topology)
	if err != nil {
		panic("whatif: sizes made a topology impossible: " + err.Error())
	}
	after, gives := r.count(target), false
	for _, pool := range then.Topology.GetPools() {
		name := pool.GetName()
		was, is := r.Now.Pools[name], after.Pools[name]
		gives = gives || is.Live < was.Live
		switch size := poolsize.Find(sizes, name); {
		case size != nil && is.Nodes+was.Wanted < size.GetSize()+was.Nodes, size != nil && is.Wanted != size.GetSize():
			after.Refusal = reasons.New(reasons.PoolKeepsNodes)
			return after
		case is.Live < min(was.Live, max(pool.GetMin(), pool.GetScale().GetMin())):
			after.Refusal = reasons.New(reasons.PoolKeepsNodes, "pool", name, "size", reasons.Number(is.Live+1))
			return after
		case size == nil && is.Live < was.Live:
			after.Takes = true
		}
	}
	after.Refusal = r.refusal(&then, target, gives)
	return after
}

// refusal returns how a target is worse than the present one, or nil. gives says that a pool loses nodes.
func (r *Resizer) refusal(then *Cluster, target *placement.Target, gives bool) *v1.Reason {
	for _, short := range target.Shortages {
		if !slices.ContainsFunc(r.target.Shortages, func(was *v1.Shortage) bool {
			return was.GetPool() == short.GetPool() && was.GetService() == short.GetService() && was.GetPart() == short.GetPart() &&
				was.GetWanted()+short.GetGot() >= short.GetWanted()+was.GetGot()
		}) {
			return short.GetReason()
		}
	}
	if len(target.StandIns) > len(r.target.StandIns) {
		return reasons.New(reasons.PoolNeedsStandIn)
	}
	if left := then.AbandonedMailboxes(then.Topology, target); len(left) > len(r.c.AbandonedMailboxes(r.c.Topology, r.target)) {
		return left[0]
	}
	unkept := then.unkeptByNodes()
	if len(unkept) > 0 && r.unkept < 0 {
		r.unkept = len(r.c.unkeptByNodes())
	}
	if len(unkept) > 0 && (gives || len(unkept) > r.unkept) {
		return &v1.Reason{Code: unkept[0].GetCode(), Args: unkept[0].GetArgs()} // its fixes are for the topology
	}
	return nil
}

// unkeptByNodes returns the broken promises that the sizes of pools can break or keep.
func (c *Cluster) unkeptByNodes() []*v1.Reason {
	unkept, _ := c.BrokenPromises(c.Topology) // the topology was placed before
	return slices.DeleteFunc(unkept, func(r *v1.Reason) bool {
		return r.GetCode() != reasons.PromiseBroken || r.GetArgs()["promise"] == "members"
	})
}

// scaleNotices says how far each pool with `scale` can grow, and what the other pools keep then.
func (c *Cluster) scaleNotices(effective *v1.Topology, target *placement.Target) (notices []*v1.Reason) {
	then := *c
	then.Topology, then.Sizes = effective, c.SizesUnder(effective)
	if len(then.Sizes) == 0 || len(c.Nodes) == 0 {
		return nil
	}
	r, err := then.Resizer()
	if err != nil {
		return nil // target could not have been placed
	}
	scaled := slice.Filter(effective.GetPools(), func(p *v1.Pool) bool { return p.GetScale() != nil })
	// smallest has every such pool at its smallest size. From there, they grow one after the other.
	smallest := slice.Map(scaled, func(p *v1.Pool) *v1.PoolSize {
		return &v1.PoolSize{Pool: p.GetName(), Size: r.Now.Pools[p.GetName()].Wanted}
	})
	for at := range scaled {
		smallest = r.furthest(smallest, at, poolsize.Within(effective, scaled[at], 0))
	}
	largest := smallest
	for at, s := range smallest {
		most := scaled[at].GetScale().GetMax()
		largest = r.furthest(largest, at, most)
		reached := r.furthest(smallest, at, most)[at].GetSize()
		if reached == most {
			most = 0
		}
		notices = append(notices, reasons.New(reasons.PoolScales, "pool", s.GetPool(), "size", reasons.Number(r.Now.Pools[s.GetPool()].Wanted),
			"most", reasons.Number(reached), "max", reasons.NumberOrEmpty(most)))
	}
	worst := r.Try(largest)
	for _, s := range target.Sizes {
		if least := worst.Pools[s.Pool].Nodes; s.Open && least < s.Got {
			notices = append(notices, reasons.New(reasons.PoolMayShrink, "pool", s.Pool, "size", reasons.Number(s.Got), "least", reasons.Number(least)))
		}
	}
	return notices
}

// furthest returns sizes in which one pool has come as near to a goal as Try allows.
func (r *Resizer) furthest(sizes []*v1.PoolSize, at int, goal uint32) []*v1.PoolSize {
	from, direction := int(sizes[at].GetSize()), 1
	if int(goal) < from {
		direction = -1
	}
	after := func(steps int) []*v1.PoolSize {
		next := slices.Clone(sizes)
		next[at] = &v1.PoolSize{Pool: sizes[at].GetPool(), Size: uint32(from + direction*steps)}
		return next
	}
	return after(sort.Search(min(direction*(int(goal)-from), len(r.nodes)), func(steps int) bool { return r.Try(after(steps+1)).Refusal != nil }))
}
