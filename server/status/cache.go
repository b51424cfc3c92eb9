package status

import (
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/traffic/backends"
)

// Cache stores the placement of the last state, which is the expensive part of a
// status. Clients that wait for a change ask for the status again and again. The zero
// value is ready for use. A Cache is safe for concurrent use.
type Cache struct {
	mu       sync.Mutex
	state    *fsm.State
	second   time.Time // the placement also depends on the time
	last     cachedPlacement
	zone     checkedZone
	backends backends.Source
}

// cachedPlacement is the placement of a state at a time, and the plans that follow from it.
type cachedPlacement struct {
	target *placement.Target
	// refilled is the result of the function refilled.
	refilled map[string]int
	// poolsWithSpares is the result of the function poolsWithSpares.
	poolsWithSpares map[string]bool
	// shortUndrained is the result of the function shortUndrained.
	shortUndrained bool
	// withoutNode is the result of usersWithoutNode.
	withoutNode []*v1.Reason
	emptyPlaces []*v1.Reason
	spares      []*v1.Spare
	plans       []*v1.ProposedPlan
	err         error
}

// place returns the placement of the current topology, and the plans that Roster may not
// carry out without the operator.
func (c *Cache) place(in Input) cachedPlacement {
	state, now := in.State, in.Now
	c.mu.Lock()
	defer c.mu.Unlock()
	if second := now.Truncate(time.Second); c.state != state || !c.second.Equal(second) {
		c.last = cachedPlacement{}
		cluster := in.cluster()
		view := cluster.Placement(cluster.Topology)
		if c.last.target, c.last.err = placement.Place(view); c.last.err == nil {
			c.last.refilled, c.last.shortUndrained = refilled(view, c.last.target), shortUndrained(view, c.last.target)
			c.last.poolsWithSpares = poolsWithSpares(view, c.last.target)
			c.last.withoutNode = usersWithoutNode(cluster)
			c.last.emptyPlaces = placement.EmptyPlaces(view)
			c.last.spares = Spares(cluster)
		}
		if c.last.err == nil && planner.AsksOperator(in.effective().GetPolicy()) {
			c.last.plans = cluster.Proposed(c.last.target)
		}
		c.state, c.second = state, second
	}
	return c.last
}

// refilled returns, for each pool, how many slots running nodes will gain once
// replace_after has passed and the nodes that are down have lost their slots.
func refilled(view placement.View, now *placement.Target) map[string]int {
	down := map[string]bool{}
	for _, n := range view.Nodes {
		down[n.GetId()] = isDown(n)
	}
	if !slices.ContainsFunc(view.Nodes, isDown) {
		return nil
	}
	view.Frozen = nil // freezes are reported separately, by forbidsReplacement
	view.Now = view.Now.Add(view.Topology.GetPolicy().GetReplaceAfter().AsDuration())
	later, err := placement.Place(view)
	if err != nil {
		return nil
	}
	more := map[string]int{}
	for _, slot := range later.Slots {
		if !down[slot.GetNode()] {
			more[slot.GetPool()]++
		}
	}
	for _, slot := range now.Slots {
		if !down[slot.GetNode()] {
			more[slot.GetPool()]--
		}
	}
	return more
}

// checkedZone has the problems of one version of the zone.
type checkedZone struct {
	version          uint64
	faults, warnings []*v1.Reason
	traffic          *v1.Traffic
}

// checkZone returns the backends of the zone and its problems. It computes them once for each version.
func (c *Cache) checkZone(state *fsm.State) checkedZone {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.zone.version != state.ZoneVersion() {
		traffic := c.backends.Answer(state)
		faults, warnings := zone.Check(traffic)
		c.zone = checkedZone{state.ZoneVersion(), faults, slices.DeleteFunc(warnings, func(r *v1.Reason) bool { return r.GetCode() == reasons.DNSLoopback }), traffic}
	}
	return c.zone
}
