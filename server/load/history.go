package load

import (
	"maps"
	"slices"
	"time"
	"unique"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// The history of a total is fine for an hour, and coarse for a day. A node has only the hour.
var (
	hourTier = tier{10 * time.Second, 360}
	dayTier  = tier{time.Minute, 1440}
	nodeTier = tier{3 * time.Minute, 20}
)

// These limits keep the history at about 50 MB, even if no two series have the same name.
const (
	maxTotals     = 2000
	maxNodeSeries = 100_000
)

// name identifies a series. A pool's size has no metric.
type name struct{ pool, service, metric string }

// total is the history of a total.
type total struct {
	hour, day ring
	updated   time.Time
}

// nodeSeries is the history of one figure of a node.
type nodeSeries struct {
	name unique.Handle[name]
	ring
}

// history has all series. The zero value is empty.
type history struct {
	totals map[name]*total
	nodes  map[string][]nodeSeries
	// nodeSeries counts the series in nodes.
	nodeSeries int
	// swept is the step of nodeTier in which sweep last ran.
	swept int64
}

// put adds a sample of the totals.
func (h *history) put(load *v1.Load, now time.Time) {
	if h.totals == nil {
		h.totals, h.nodes = make(map[name]*total), make(map[string][]nodeSeries)
	}
	h.sweep(now)
	for _, p := range load.GetPools() {
		h.putTotal(name{pool: p.GetPool()}, float64(p.GetSize()), now)
		for _, s := range p.GetSeries() {
			h.putTotal(name{pool: p.GetPool(), metric: s.GetMetric()}, s.GetValue(), now)
		}
	}
	for _, service := range load.GetServices() {
		for _, s := range service.GetSeries() {
			h.putTotal(name{service: service.GetService(), metric: s.GetMetric()}, s.GetValue(), now)
		}
	}
}

// putTotal adds a sample to a total. If there are too many, a new one replaces the one that has
// had no value for the longest time.
func (h *history) putTotal(n name, value float64, now time.Time) {
	t := h.totals[n]
	if t == nil {
		if len(h.totals) >= maxTotals {
			idle := slices.MinFunc(slices.Collect(maps.Keys(h.totals)), func(a, b name) int { return h.totals[a].updated.Compare(h.totals[b].updated) })
			if now.Sub(h.totals[idle].updated) < dayTier.step {
				return
			}
			delete(h.totals, idle)
		}
		t = new(total)
		h.totals[n] = t
	}
	t.updated = now
	t.hour.put(hourTier, now, value, n.metric == "")
	t.day.put(dayTier, now, value, n.metric == "")
}

func (h *history) putNode(n *v1.Node, figures []*v1.Figure, now time.Time) {
	all := h.nodes[n.GetId()]
	before := len(all)
	for _, f := range figures {
		if !health.Working(n, f.GetService()) {
			continue
		}
		at := indexOf(all, f)
		if at < 0 {
			if len(all) >= maxFigures || h.nodeSeries >= maxNodeSeries {
				continue
			}
			at, all = len(all), append(all, nodeSeries{name: unique.Make(name{service: f.GetService(), metric: f.GetMetric()})})
			h.nodeSeries++
		}
		all[at].put(nodeTier, now, f.GetValue(), false)
	}
	if len(all) > before {
		h.nodes[n.GetId()] = slices.Clone(all) // without spare room
	}
}

func indexOf(all []nodeSeries, f *v1.Figure) int {
	wanted := name{service: f.GetService(), metric: f.GetMetric()}
	return slices.IndexFunc(all, func(s nodeSeries) bool { return s.name.Value() == wanted })
}

// sweep drops the series that have no value left.
func (h *history) sweep(now time.Time) {
	step := nodeTier.stepAt(now)
	if step == h.swept {
		return
	}
	h.swept, h.nodeSeries = step, 0
	maps.DeleteFunc(h.totals, func(_ name, t *total) bool { return now.Sub(t.updated) > dayTier.length() })
	for node, all := range h.nodes {
		all = slices.DeleteFunc(all, func(s nodeSeries) bool { return step-s.newest >= int64(nodeTier.steps) })
		if h.nodes[node], h.nodeSeries = all, h.nodeSeries+len(all); len(all) == 0 {
			delete(h.nodes, node)
		}
	}
}
