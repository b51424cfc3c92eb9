package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// keepNeeded returns the existing stand-ins that their pools still need. It also keeps the
// services of a node that lost its slot to another node, and services with mailboxes on the
// node's own disk. The stand-ins in failing are needed too, but their service fails.
func (l *losses) keepNeeded() (kept, failing []standIn) {
	incomplete := map[int]*v1.Reason{} // by pool; computed at the first use
	for i := range l.nodes {
		n := &l.nodes[i]
		for service, f := range n.services {
			if f.assigned != serving || l.hasSlotFor(i, service) || n.drained || n.observes {
				continue
			}
			k, name := int(f.pool), l.services[service].GetName()
			x := standIn{node: i, service: service, pool: k, counted: n.mayServe(service)}
			if health.HasMailboxes(n.Node, name) && l.mayKeepMailboxes(i, service) {
				// Keep the service even if it has failed, since no other node can take over.
				x.pool, x.reason = l.mailboxPool(x), reasons.New(reasons.StandInHasMailboxes, "service", name)
				kept = append(kept, x)
				continue
			}
			if pool, why := l.awaitedSlot(i, service); why != nil {
				x.pool = pool
				x.reason = l.staysReason(x, why)
				kept = append(kept, x)
				continue
			}
			if k == noPool || f.asMember == serving && (l.openings[k].refusals[i] != slotLost || n.down) {
				continue
			}
			if l.rules.Fits(l.standsInFor(i, service)) != eligible.Yes || !l.reaches(i, k, service) {
				continue
			}
			if _, known := incomplete[k]; !known {
				incomplete[k] = l.incomplete(k)
			}
			why := incomplete[k]
			if why == nil && !n.down && !health.StableAfterReturn(n.Node, l.top.GetPolicy(), l.now) {
				why = CameBack(n.Node, l.top.GetPolicy())
			}
			if why == nil {
				continue
			}
			if x.reason = l.staysReason(x, why); n.host.Fails[service] {
				failing = append(failing, x)
			} else {
				kept = append(kept, x)
			}
		}
	}
	return kept, failing
}

// awaitedSlot returns a pool with a service that works on a node, if only a backoff keeps that node from an
// open slot there. Stopping the service until then would only cost its clients. Otherwise why is nil.
func (l *losses) awaitedSlot(i, service int) (pool int, why *v1.Reason) {
	n := &l.nodes[i]
	if !n.host.Ready[service] {
		return noPool, nil
	}
	for _, k := range l.poolsWith[service] {
		hasRoom := kind(l.pools[k].Pool) == byAll || l.vacant(k) > 0
		isFree := l.hasNoSlot(i) || k >= l.exclusive
		if hasRoom && isFree && l.openings[k].refusals[i] == eligible.FailedLately {
			return k, l.rules.Explain(l.member(i, k), eligible.FailedLately)
		}
	}
	return noPool, nil
}

// mailboxPool returns the pool for which a node serves the mailboxes on its own disk.
func (l *losses) mailboxPool(x standIn) int {
	switch reached := l.reachedPools(x.node, x.service); {
	case len(reached) > 0 && !slices.Contains(reached, x.pool):
		return l.firstInNeed(reached)
	case x.pool == noPool:
		return l.firstInNeed(l.poolsWith[x.service])
	}
	return x.pool
}

// mayKeepMailboxes reports whether a node with a service's mailboxes may run the service:
// its agent can run it, and the node has the required labels.
func (l *losses) mayKeepMailboxes(i, service int) bool {
	switch l.rules.Fits(l.standsInFor(i, service)) {
	case eligible.CannotRun, eligible.LacksRequired, eligible.AlsoRuns:
		return false
	}
	return true
}

// incomplete returns why a pool is not complete, or nil. A complete pool has a member for
// every slot that a registered node could fill. Each member has served all services of the
// pool for return_after.
func (l *losses) incomplete(k int) *v1.Reason {
	policy := l.top.GetPolicy()
	for _, i := range l.members[k] {
		n := &l.nodes[i]
		switch {
		case n.down:
			return reasons.New(reasons.NodeDown, "node", n.GetId())
		case n.GetMissedHeartbeats():
			return reasons.New(reasons.NodeSuspect, "node", n.GetId())
		case !health.StableAfterReturn(n.Node, policy, l.now):
			return CameBack(n.Node, policy)
		}
		for _, s := range l.pools[k].services {
			name := l.services[s].GetName()
			if health.IsUnsteady(n.Node, name) {
				return health.KeepsFailing(n.Node, name)
			}
			if !n.host.Ready[s] {
				return health.NotWorking(n.Node, name)
			}
			if until, recently := health.ReadyRecently(n.Node, name, policy, l.now); recently {
				return reasons.New(reasons.ServiceReadyRecently, "service", name, "node", n.GetId(), "until", reasons.Time(until))
			}
		}
	}
	if l.vacant(k) > 0 && l.mayGetMember(k) {
		return reasons.New(reasons.PoolHasOpenSlots, "pool", l.pools[k].GetName(), "slots", reasons.Number(l.vacant(k)))
	}
	return nil
}

// mayGetMember reports whether a node without a slot in the pool could join after a
// temporary condition or a drain ends.
func (l *losses) mayGetMember(k int) bool {
	for i, r := range l.openings[k].refusals {
		if (l.hasNoSlot(i) || k >= l.exclusive) && !l.hasSlot(i, k) && (r == eligible.Drained || isTemporary(r)) {
			return true
		}
	}
	return false
}

// CameBack returns a reason that says that a node was down too recently to be stable.
func CameBack(n *v1.Node, policy *v1.Policy) *v1.Reason {
	return reasons.New(reasons.NodeCameBack, "node", n.GetId(), "until", reasons.Time(health.SettledAt(n, policy)), "failures", reasons.NumberOrEmpty(n.GetFlaps()))
}
