package status

import (
	"maps"
	"slices"
	"time"

	"roster/fsm/record"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// resizeShown is how long status names a change of a pool's size.
const resizeShown = 10 * time.Minute

// lacksNodes reports whether a pool does not get the nodes that its load needs.
func lacksNodes(s *v1.PoolSize) bool { return s.GetLimit() != nil }

// addSizes reports the pools that lack nodes, those that their load has just resized, and capped figures.
func (t *sentenceWriter) addSizes() {
	var all []*v1.Reason
	for _, s := range t.s.GetScaledPools() {
		byLoad := s.GetReason().GetArgs()["load"] != ""
		if lacksNodes(s) {
			all = append(all, t.withAbsent(s.GetLimit()))
		} else if byLoad && t.in.Now.Sub(s.GetChangeTime().AsTime()) < resizeShown {
			size := reasons.New(reasons.PoolHasSize, t.since(s.GetChangeTime(), "pool", s.GetPool(), "size", reasons.Number(s.GetSize()))...)
			all = append(all, reasons.With(size, s.GetReason()))
		}
	}
	addEach(t, all, itself)
	addEach(t, t.in.Capped, itself)
}

// withAbsent completes the advice to add nodes. Drained nodes may make it needless. The size of the
// pool includes its nodes that are down, so it lacks more if they stay away.
func (t *sentenceWriter) withAbsent(limit *v1.Reason) *v1.Reason {
	if limit.GetCode() != reasons.PoolLacksNodes {
		return limit
	}
	pool := limit.GetArgs()["pool"]
	lost := t.nodeIDs(func(n *v1.Node) bool { return t.f.isLost(n) && slices.Contains(t.f.slotsOf(n), pool) })
	named := reasons.New(limit.GetCode(), "pool", pool, "drained", reasons.List(t.nodeIDs(isDrained)), "lost", reasons.List(lost))
	maps.Copy(named.Args, limit.GetArgs())
	return reasons.With(named, limit.GetDetails()...)
}

// addMissingFigures names the nodes that lack the metric by which their pool scales. That does not
// degrade the cluster: the pool keeps its nodes.
func (t *sentenceWriter) addMissingFigures() {
	for _, missing := range t.in.MissingMetrics {
		scale := slice.Find(t.in.effective().GetPools(), (*v1.Pool).GetName, missing.GetPool()).GetScale()
		if scale == nil {
			continue // the topology has changed since
		}
		live := slice.Filter(missing.GetNodes(), func(id string) bool { return record.Live(t.in.State.Node(id)) })
		sends := func(id string) bool { return record.SendsFigures(t.in.State.Node(id)) }
		if old := slices.DeleteFunc(slices.Clone(live), sends); len(old) > 0 {
			t.addNew(reasons.NoFigures, "pool", missing.GetPool(), "nodes", reasons.List(old))
		}
		if others := slice.Filter(live, sends); len(others) > 0 {
			t.add(reasons.OfMissingMetric(missing.GetPool(), scale.GetMetric(), others))
		}
	}
}
