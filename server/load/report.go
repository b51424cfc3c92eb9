package load

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/load/metric"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// maxValues bounds the history in one answer, so that it stays below 2 MB. Steps become longer
// if there would be more.
const maxValues = 200_000

// Sample adds the present figures to the history, and updates what Scaled returns. The leader calls
// it at each Interval.
func (b *Board) Sample(c Cluster, now time.Time) {
	figures := b.All(now)
	load := totals(c, figures)
	b.sampling.Lock()
	defer b.sampling.Unlock()
	b.began = cmp.Or(b.began, now)
	b.history.put(load, now)
	if b.samples%Stride(len(c.Nodes)) == 0 {
		for _, n := range c.Nodes {
			b.history.putNode(n, figures[n.GetId()], now)
		}
		b.scaled.update(c, figures, load, now, b.maxAge)
	}
	b.samples++
}

// Totals returns the present load of services and pools, with the history that r asks for.
func (b *Board) Totals(c Cluster, r *v1.ListLoadRequest, now time.Time) *v1.Load {
	load := totals(c, b.All(now))
	b.sampling.RLock()
	defer b.sampling.RUnlock()
	began := cmp.Or(b.began, now)
	if oldest := now.Add(-dayTier.length()); began.Before(oldest) {
		began = oldest.Truncate(dayTier.step).Add(dayTier.step)
	}
	load.Time, load.HistoryStartTime = timestamppb.New(now), timestamppb.New(began)
	load.Uneven = b.evening.Uneven
	for _, p := range load.GetPools() {
		p.Overloaded = slice.Find(b.scaled.overloads.found, func(r *v1.Reason) string { return r.GetArgs()["pool"] }, p.GetPool())
	}
	if length := min(r.GetHistoryDuration().AsDuration(), dayTier.length()); length > 0 {
		known := min(length, now.Sub(began))
		w := window{now.Add(-length), max(r.GetStepDuration().AsDuration(), known/maxValues*time.Duration(len(b.history.totals)))}
		b.history.addTo(load, w, known <= hourTier.length())
	}
	return load
}

// addTo adds the history to a load, also that of totals that have no value now.
func (h *history) addTo(load *v1.Load, w window, withinHour bool) {
	for n, t := range h.totals {
		spans := t.day.spans(dayTier, w, n.metric == "")
		if withinHour {
			spans = t.hour.spans(hourTier, w, n.metric == "")
		}
		if spans == nil {
			continue
		}
		if n.pool == "" {
			at, found := slices.BinarySearchFunc(load.GetServices(), n.service, func(s *v1.ServiceLoad, name string) int { return cmp.Compare(s.GetService(), name) })
			if !found {
				load.Services = slices.Insert(load.GetServices(), at, &v1.ServiceLoad{Service: n.service})
			}
			seriesIn(&load.Services[at].Series, n.metric).History = spans
			continue
		}
		switch at := slices.IndexFunc(load.GetPools(), func(p *v1.PoolLoad) bool { return p.GetPool() == n.pool }); {
		case at < 0: // the topology no longer has it
		case n.metric == "":
			load.Pools[at].SizeHistory = spans
		default:
			seriesIn(&load.Pools[at].Series, n.metric).History = spans
		}
	}
}

// seriesIn returns the series of a metric, and adds it if it is missing.
func seriesIn(all *[]*v1.Series, name string) *v1.Series {
	at, found := slices.BinarySearchFunc(*all, name, func(s *v1.Series, name string) int { return metric.Compare(s.GetMetric(), name) })
	if !found {
		*all = slices.Insert(*all, at, &v1.Series{Metric: name})
	}
	return (*all)[at]
}

// Nodes yields the load of those of the nodes that have a ready service.
func (b *Board) Nodes(nodes []*v1.Node, r *v1.ListLoadRequest, now time.Time) iter.Seq[*v1.NodeLoad] {
	return func(yield func(*v1.NodeLoad) bool) {
		for _, n := range nodes {
			serves := slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return health.Working(n, a.GetService()) })
			if serves && !yield(b.node(n, r, now)) {
				return
			}
		}
	}
}

func (b *Board) node(n *v1.Node, r *v1.ListLoadRequest, now time.Time) *v1.NodeLoad {
	load, figures := &v1.NodeLoad{Node: n.GetId(), Capacity: n.GetCapacity()}, b.Figures(n.GetId(), now)
	length := min(r.GetHistoryDuration().AsDuration(), nodeTier.length())
	b.sampling.RLock()
	defer b.sampling.RUnlock()
	past := b.history.nodes[n.GetId()]
	for _, f := range figures {
		if !health.Working(n, f.GetService()) {
			continue
		}
		s := &v1.Series{
			Metric: f.GetMetric(), Value: new(f.GetValue()), Service: f.GetService(), Pool: node.Assignment(n, f.GetService()).GetPool(), Store: f.GetStore(),
		}
		if at := indexOf(past, f); at >= 0 && length > 0 {
			s.History = past[at].spans(nodeTier, window{now.Add(-length), r.GetStepDuration().AsDuration()}, false)
		}
		load.Series = append(load.Series, s)
	}
	slices.SortFunc(load.Series, func(a, b *v1.Series) int {
		return cmp.Or(cmp.Compare(a.GetService(), b.GetService()), metric.Compare(a.GetMetric(), b.GetMetric()))
	})
	return load
}
