package load

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/load/metric"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
)

// maxOwnMetrics is the number of the operator's own metrics that have totals, besides those that
// a pool scales by. It bounds the labels for Prometheus.
const maxOwnMetrics = 16

// Cluster is what this package reads of the state.
type Cluster struct {
	// Nodes are sorted by id.
	Nodes []*v1.Node
	Pools []*v1.Pool
	Sizes []*v1.PoolSize
}

// ClusterOf reads a state.
func ClusterOf(state *fsm.State) Cluster {
	return Cluster{state.Nodes(), state.Effective().GetPools(), state.PoolSizes()}
}

// tally has the totals of a service or a pool.
type tally struct {
	metrics  []string
	sums     []metric.Sum // one for each metric
	assigned uint32
	ready    uint32
	capacity uint64
}

// add adds a node on which some of the services are ready.
func (t *tally) add(n *v1.Node, figures []*v1.Figure, services ...string) {
	t.ready++
	t.capacity += uint64(n.GetCapacity())
	for i, name := range t.metrics {
		t.sums[i].Add(n, figures, name, services...)
	}
}

// series returns the totals that are known.
func (t *tally) series() (all []*v1.Series) {
	for i, name := range t.metrics {
		if sum := &t.sums[i]; sum.Nodes() > 0 {
			all = append(all, &v1.Series{Metric: name, Value: new(sum.Total()), Nodes: sum.Nodes()})
		}
	}
	return all
}

// tallies has the tallies of services or pools, by name.
type tallies struct {
	metrics []string
	byName  map[string]*tally
}

func (all tallies) of(name string) *tally {
	t := all.byName[name]
	if t == nil {
		t = &tally{metrics: all.metrics, sums: make([]metric.Sum, len(all.metrics))}
		all.byName[name] = t
	}
	return t
}

// totals adds up the figures of ready services. The result has no nodes and no history.
func totals(c Cluster, figures map[string][]*v1.Figure) *v1.Load {
	names := metricsOf(c, figures)
	services, pools := tallies{names, map[string]*tally{}}, tallies{names, map[string]*tally{}}
	byName := make(map[string]*v1.PoolLoad)
	load := &v1.Load{}
	for _, p := range c.Pools {
		byName[p.GetName()] = &v1.PoolLoad{Pool: p.GetName(), Services: p.GetServices(), Scale: p.GetScale()}
		load.Pools = append(load.Pools, byName[p.GetName()])
	}
	var ready, seen []string
	for _, n := range c.Nodes {
		own, serves := figures[n.GetId()], false
		seen = seen[:0]
		for _, a := range n.GetAssignments() {
			if a.GetWanted() != v1.Wanted_WANTED_SERVING {
				continue
			}
			if t := services.of(a.GetService()); health.Working(n, a.GetService()) {
				t.add(n, own, a.GetService())
				serves = true
			}
			if p := byName[a.GetPool()]; p != nil && !slices.Contains(seen, p.GetPool()) {
				seen, ready = append(seen, p.GetPool()), readyIn(ready[:0], n, p.GetPool())
				addToPool(p, pools.of(p.GetPool()), n, own, ready)
			}
		}
		if serves && own == nil {
			load.NodesWithoutFigures = append(load.NodesWithoutFigures, n.GetId())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(services.byName)) {
		t := services.byName[name]
		load.Services = append(load.Services, &v1.ServiceLoad{Service: name, ReadyNodes: t.ready, Series: t.series()})
	}
	for _, p := range load.GetPools() {
		t := pools.of(p.GetPool())
		p.Size, p.ReadyNodes, p.Series = t.assigned, t.ready, t.series()
		p.TotalTarget = p.GetScale().GetTarget() * float64(t.capacity) / 100
	}
	addScaled(load, c, figures)
	return load
}

// addScaled adds what only the pools with `scale` have.
func addScaled(load *v1.Load, c Cluster, figures map[string][]*v1.Figure) {
	for _, size := range c.Sizes {
		if p := slice.Find(load.GetPools(), (*v1.PoolLoad).GetPool, size.GetPool()); p != nil {
			rule := slice.Find(c.Pools, (*v1.Pool).GetName, size.GetPool())
			p.Size = size.GetSize()
			p.Capped = scale.DemandOf(rule, c.Nodes, func(node string) []*v1.Figure { return figures[node] }).CappedReason(rule)
			if uses := usesOf(rule, c.Nodes, figures); len(uses) > 0 {
				p.Fullest = uses[0]
			}
		}
	}
}

// addToPool adds a node of a pool. ready are the pool's services that are ready on it.
func addToPool(p *v1.PoolLoad, t *tally, n *v1.Node, figures []*v1.Figure, ready []string) {
	if t.assigned++; len(ready) == 0 {
		return
	}
	t.add(n, figures, ready...)
	if p.GetScale() != nil && !slices.ContainsFunc(figures, func(f *v1.Figure) bool {
		return f.GetMetric() == p.GetScale().GetMetric() && slices.Contains(ready, f.GetService())
	}) {
		p.NodesWithoutMetric = append(p.NodesWithoutMetric, n.GetId())
	}
}

// readyIn appends the services that are ready on a node for a pool.
func readyIn(services []string, n *v1.Node, pool string) []string {
	for _, a := range n.GetAssignments() {
		if a.GetPool() == pool && health.Working(n, a.GetService()) {
			services = append(services, a.GetService())
		}
	}
	return services
}

// metricsOf returns the metrics that have totals, sorted by metric.Compare. Of the operator's
// own, it prefers those with the most figures, so that one agent cannot displace them.
func metricsOf(c Cluster, figures map[string][]*v1.Figure) []string {
	counts := make(map[string]int)
	for _, all := range figures {
		for _, f := range all {
			if !metric.IsBuiltin(f.GetMetric()) {
				counts[f.GetMetric()]++
			}
		}
	}
	own := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	names := append(metric.Builtin(), own[:min(len(own), maxOwnMetrics)]...)
	for _, p := range c.Pools {
		if p.GetScale() != nil {
			names = append(names, p.GetScale().GetMetric())
		}
	}
	slices.SortFunc(names, metric.Compare)
	return slices.Compact(names)
}
