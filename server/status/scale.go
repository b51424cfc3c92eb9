package status

import (
	"maps"
	"slices"
	"time"

	"roster/internal/explain"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// resizeShown is how long status names a change of a pool's size.
const resizeShown = 10 * time.Minute

// limitOf returns why a pool has too few nodes for its load, or nil.
func (t *sources) limitOf(pool string) *v1.Reason {
	return slice.Find(t.s.GetScaledPools(), (*v1.PoolSize).GetPool, pool).GetLimit()
}

// sizes returns the pools that lack nodes, those that their load has just resized, and capped figures.
func (t *sources) sizes() (all []*problem) {
	for _, s := range t.s.GetScaledPools() {
		byLoad := s.GetReason().GetArgs()["load"] != ""
		if s.GetLimit() != nil {
			all = append(all, t.overload(s))
		} else if byLoad && t.in.Now.Sub(s.GetChangeTime().AsTime()) < resizeShown {
			size := reasons.New(reasons.PoolHasSize, t.since(s.GetChangeTime(), "pool", s.GetPool(), "size", reasons.Number(s.GetSize()))...)
			all = append(all, note(reasons.With(size, s.GetReason())))
		}
	}
	return append(problems.Limited(all), some(t.in.Capped, note)...)
}

// overload returns the problem of a pool that does not get the nodes that its load needs.
func (t *sources) overload(s *v1.PoolSize) *problem {
	p := fault(t.withAbsent(s.GetLimit())).Is(limitOfPool(s.GetPool())...)
	for _, l := range t.losses {
		if p.Cause.GetCode() == reasons.PoolOverloaded && t.slowsPool(l, s.GetPool()) {
			p.Adds = problems.Addition{Actions: present(p.Cause), Rank: rankLoad}
			return p.Follows(l.key)
		}
	}
	if t.shortageOverloads(s.GetPool()) {
		p.Follows(shortageOfPool(s.GetPool())...)
	}
	return p.Is(overloadOf(s.GetPool())...)
}

// slowsPool reports whether a loss has taken a service of a pool, and says that clients may be slow.
func (t *sources) slowsPool(l *loss, pool string) bool {
	for id, services := range l.services {
		inPool := func(service string) bool { return node.Assignment(t.in.State.Node(id), service).GetPool() == pool }
		if slices.ContainsFunc(services, inPool) {
			return explain.AnyIs(l.Effects, reasons.EffectMayBeSlow, reasons.EffectBelowFloor)
		}
	}
	return false
}

// withAbsent completes the advice to add nodes. Drained nodes may make it needless. The size of the
// pool includes its nodes that are down, so it lacks more if they stay away.
func (t *sources) withAbsent(limit *v1.Reason) *v1.Reason {
	if limit.GetCode() != reasons.PoolLacksNodes {
		return limit
	}
	pool := limit.GetArgs()["pool"]
	lost := t.nodeIDs(func(n *v1.Node) bool { return t.f.isLost(n) && slices.Contains(t.f.slotsOf(n), pool) })
	named := reasons.New(limit.GetCode(), "pool", pool, "drained", reasons.List(t.nodeIDs(isDrained)), "lost", reasons.List(lost))
	maps.Copy(named.Args, limit.GetArgs())
	return reasons.With(named, limit.GetDetails()...)
}

// missingFigures returns the nodes that lack the metric by which their pool scales. That does not
// degrade the cluster: the pool keeps its nodes.
func (t *sources) missingFigures() (all []*problem) {
	for _, missing := range t.in.MissingMetrics {
		scale := slice.Find(t.in.effective().GetPools(), (*v1.Pool).GetName, missing.GetPool()).GetScale()
		if scale == nil {
			continue // the topology has changed since
		}
		live := slice.Filter(missing.GetNodes(), func(id string) bool { return node.Live(t.in.State.Node(id)) })
		if len(live) > 0 {
			all = append(all, note(reasons.OfMissingMetric(missing.GetPool(), scale.GetMetric(), live)))
		}
	}
	return all
}
