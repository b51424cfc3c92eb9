package judge

import (
	"slices"
	"time"
)

// A pool follows its real load.

type loadState struct {
	// peak is the most nodes that the real load has needed so far.
	peak int
	// lastClaims has when each node last made each odd claim.
	lastClaims map[claimed]time.Time
	// restoredPools has what each pool with `scale` was at the last restore.
	restoredPools map[string]*restoredPool
}

type claimed struct{ node, claim string }

type restoredPool struct {
	at time.Time
	// hosts worked for it. needed is the fewest nodes that its load has needed since.
	hosts  []string
	needed int
}

// restores reports whether a node may just have given its first report after a restore.
func (c *checker) restores() bool {
	for node, h := range c.before.Hosts {
		awaited := h.Joined && !h.Removed && h.Unconfirmed
		mayHaveReported := h.Heard || c.look.Hosts[node].Heard || !c.look.Hosts[node].Unconfirmed
		if awaited && mayHaveReported {
			return true
		}
	}
	return false
}

// undrained counts the nodes of a pool that were not drained at this observation or the one before.
func (c *checker) undrained(p Pool) (nodes int) {
	for node, h := range c.look.Hosts {
		if h.Services[p.Services[0]].Pool == p.Name && (h.Drain == "" || c.before.Hosts[node].Drain == "") {
			nodes++
		}
	}
	return nodes
}

func (c *checker) load() {
	type needs struct {
		pool  string
		nodes int
	}
	wrong, cause := c.oddFigures()
	for _, p := range c.look.Pools {
		i := slices.IndexFunc(c.before.Pools, func(was Pool) bool { return was.Name == p.Name })
		if p.Max == 0 || i < 0 {
			continue
		}
		c.peak = max(c.peak, p.Needed)
		steady, was := c.lasted(needs{p.Name, p.Needed}), c.before.Pools[i].Size
		if p.Size != was {
			c.tally.Cases[RuleLoad]++
		}
		c.afterRestore(p)
		restored := c.given(MemberFault, c.look.Epoch != c.before.Epoch)
		wrongCapacity := c.given(Figures, c.claims("capacity") > 0)
		tooLarge := p.Size > was && p.Size == p.Max && 2*c.peak < p.Max
		keepsServingNodes := c.given(MemberFault, c.restores() && p.Size <= c.undrained(p))
		// Two wrong figures confirm each other.
		if tooLarge && !c.excused(restored, wrongCapacity, keepsServingNodes, c.given(Figures, wrong > 1)) {
			c.breaks(RuleLoad, "grows-to-max/"+cause, "pool %s grows to its max of %d, although its load never needed more than %d", p.Name, p.Max, c.peak)
		}
		tooSmall := p.Size < min(was, p.Needed, c.keptWorkers(p), c.room(p))
		if tooSmall && !c.excused(restored, wrongCapacity, c.given(Figures, steady <= 2*arrives)) {
			c.breaks(RuleLoad, "busy-pool-shrinks", "pool %s shrinks from %d to %d, although its load needs %d", p.Name, was, p.Size, p.Needed)
		}
	}
}

// afterRestore judges the size of a restored pool. A snapshot cannot know of later growth, so each
// host counts from its first report on, unless the snapshot has it drained or in another pool.
// That needs schema 3: before it, all members must apply a first report as their release does.
func (c *checker) afterRestore(p Pool) {
	if c.look.Epoch != c.before.Epoch {
		c.restoredPools[p.Name] = &restoredPool{at: c.now, hosts: c.before.workers(p), needed: p.Needed}
	}
	r := c.restoredPools[p.Name]
	if r == nil || c.now.Sub(r.at) > 2*arrives {
		return
	}
	r.needed = min(r.needed, p.Needed)
	r.hosts = slices.DeleteFunc(r.hosts, func(node string) bool { return c.look.Hosts[node].Drain != "" && !c.look.Hosts[node].Unconfirmed })
	serving := 0
	for _, node := range r.hosts {
		h := c.look.Hosts[node]
		if i := h.Services[p.Services[0]]; !h.Unconfirmed && i.State == Works && (i.Pool == p.Name || i.Pool == "") {
			serving++
		}
	}
	if p.Size < min(serving, r.needed, p.Max) && !c.excused(c.oldSchema) {
		c.breaks(RuleLoad, "busy-pool-shrinks/restore", "pool %s has the size %d, although %d nodes serve and its load needs %d", p.Name, p.Size, serving, p.Needed)
	}
}

// oddFigures returns how many nodes have lately sent a wrong figure, and whether one named a store.
func (c *checker) oddFigures() (count int, cause string) {
	for node, h := range c.look.Hosts {
		c.lastClaims[claimed{node, h.Claim}] = c.now
		sent := func(claim string) bool { return c.now.Sub(c.lastClaims[claimed{node, claim}]) < 2*arrives }
		if sent("figure-with-store") {
			cause = "figure-with-store"
		}
		if sent("figure") || sent("figure-with-store") {
			count++
		}
	}
	return count, cause
}

// keptWorkers counts the nodes that worked for a pool at the last look, and were not removed since.
func (c *checker) keptWorkers(p Pool) int {
	return len(slices.DeleteFunc(c.before.workers(p), func(node string) bool { return c.look.Hosts[node].Removed }))
}

// room returns how many registered nodes the floors of the other pools leave to a pool.
func (c *checker) room(p Pool) (nodes int) {
	for _, h := range c.look.Hosts {
		if h.Joined && !h.Removed {
			nodes++
		}
	}
	for _, other := range c.look.Pools {
		if other.Name != p.Name && !other.Shared {
			nodes -= c.topology.Floors[Part{Service: other.Services[0]}]
		}
	}
	return nodes
}
