package placement

import (
	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// slotReasons explains why nodes have slots.
type slotReasons struct {
	*membership
	// left has, for each pool, the nodes that lost their slot because of a failure or a
	// drain, and not because the topology changed. Each new member replaces one of them.
	left [][]int
	// cached lets slots with the same cause share one message, which is never changed.
	cached map[slotCause]*v1.Reason
}

// slotCause identifies why a node is a member of a pool.
type slotCause struct {
	code string
	pool int
	has  uint64 // the pool's services that the node has already, as one bit for each
}

func (m *membership) newSlotReasons() *slotReasons {
	r := &slotReasons{membership: m, left: make([][]int, len(m.pools)), cached: map[slotCause]*v1.Reason{}}
	for k, o := range m.openings {
		for i, why := range o.refusals {
			if (why == slotLost || why == eligible.Drained) && o.hasSlot[i] && !m.hasSlot(i, k) {
				r.left[k] = append(r.left[k], i)
			}
		}
	}
	return r
}

// reason returns why a node is a member of a pool. If the node replaces a former member,
// the reason names that member, which is then removed from r.left.
func (r *slotReasons) reason(i, k int) *v1.Reason {
	if r.isReserved(i, k) {
		return reasons.With(reasons.New(reasons.SlotKeptForNode), r.awayReason(i, k))
	}
	var more []*v1.Reason
	if !r.openings[k].hasSlot[i] {
		if len(r.left[k]) > 0 {
			more = append(more, r.awayReason(r.left[k][0], k))
			r.left[k] = r.left[k][1:]
		}
		for other, o := range r.openings {
			if other != k && o.hasSlot[i] && r.pools[other].GetPriority() < r.pools[k].GetPriority() {
				more = append(more, reasons.New(reasons.PoolHasLowerPriority, "pool", r.pools[other].GetName()))
			}
		}
	}
	a := r.slotCause(i, k)
	if len(more) > 0 {
		return reasons.With(r.causeReason(a), more...)
	}
	if r.cached[a] == nil {
		r.cached[a] = r.causeReason(a)
	}
	return r.cached[a]
}

// awayReason returns why a node has left a pool, or leaves it.
func (c *cluster) awayReason(i, k int) *v1.Reason {
	if c.nodes[i].drained {
		return reasons.New(reasons.NodeDrained, "node", c.nodes[i].GetId())
	}
	return c.lossReason(i, c.pools[k].services, "duration", reasons.Duration(c.top.GetPolicy().GetReplaceAfter().AsDuration()))
}

// lossReason returns why services are lost on a node. args are added to the reason if the
// node is down or a service fails.
func (c *cluster) lossReason(i int, services []int, args ...string) *v1.Reason {
	n := &c.nodes[i]
	switch {
	case n.down:
		return reasons.New(reasons.NodeDown, append(args, "node", n.GetId())...)
	case n.drained:
		return reasons.New(reasons.NodeDrained, "node", n.GetId())
	case n.GetMissedHeartbeats():
		return reasons.New(reasons.NodeSuspect, "node", n.GetId())
	}
	for _, s := range services {
		if name := c.services[s].GetName(); health.IsUnsteady(n.Node, name) && !n.host.Fails[s] {
			return health.KeepsFailing(n.Node, name)
		}
		if n.hasLost(s) {
			return reasons.New(reasons.ServiceNotReady, append(args, "service", c.services[s].GetName(), "node", n.GetId())...)
		}
	}
	return reasons.New(reasons.NodeAway, "node", n.GetId())
}

func (r *slotReasons) slotCause(i, k int) slotCause {
	n, pool := &r.nodes[i], &r.pools[k]
	has := uint64(0)
	for at, s := range pool.services {
		if n.services[s].asMember != absent {
			has |= 1 << at
		}
	}
	switch {
	case r.openings[k].hasSlot[i]:
		return slotCause{code: reasons.SlotKept}
	case n.standsIn[k]:
		return slotCause{code: reasons.SlotFromStandIn}
	case has > 0:
		return slotCause{reasons.SlotServesAlready, k, has}
	case pool.GetAll():
		return slotCause{code: reasons.SlotLeftOver}
	case len(pool.GetSpread()) > 0:
		return slotCause{code: reasons.SlotSpreads, pool: k}
	}
	return slotCause{code: reasons.SlotRank}
}

func (r *slotReasons) causeReason(a slotCause) *v1.Reason {
	switch pool := r.pools[a.pool]; a.code {
	case reasons.SlotServesAlready:
		var have []string
		for at, service := range pool.GetServices() {
			if a.has&(1<<at) != 0 {
				have = append(have, service)
			}
		}
		return reasons.New(a.code, "services", reasons.List(have))
	case reasons.SlotSpreads:
		return reasons.New(a.code, "labels", reasons.List(pool.GetSpread()))
	}
	return reasons.New(a.code)
}
