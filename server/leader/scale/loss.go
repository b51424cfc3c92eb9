package scale

import (
	"math"
	"slices"

	"roster/fsm/location"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// loaded is a pool with `scale`, its present load and its ready nodes.
type loaded struct {
	pool
	demand Demand
	ready  []*v1.Node
}

func loadedPools(top *v1.Topology, nodes []*v1.Node, figures Figures) (all []loaded) {
	for _, rule := range top.GetPools() {
		if rule.GetScale() != nil {
			ready := readyIn(nodes, rule.GetName())
			all = append(all, loaded{pool{Pool: rule}, DemandOf(rule, ready, figures), ready})
		}
	}
	return all
}

func readyIn(nodes []*v1.Node, pool string) []*v1.Node {
	return slice.Filter(nodes, func(n *v1.Node) bool {
		services, _ := servicesIn(n, pool, health.Working)
		return len(services) > 0
	})
}

// warning returns a reason if the nodes that are left would be above their target. If none
// remains, floors say so. args name the loss.
func (p *loaded) warning(left []*v1.Node, args ...string) *v1.Reason {
	if len(left) == 0 || len(left) >= len(p.ready) {
		return nil
	}
	weight := 0.0
	for _, n := range left {
		weight += weightOf(n)
	}
	percent := math.Round(100 * p.demand.Likely / (weight * p.GetScale().GetTarget()))
	if percent <= 100 {
		return nil
	}
	return p.figures(reasons.AboveTarget, p.demand, append(args, "pool", p.GetName(), "ready", reasons.Number(len(left)), "percent", reasons.Decimal(percent))...)
}

// unknown returns a reason if some ready nodes have no figure.
func (p *loaded) unknown() *v1.Reason {
	if p.demand.Complete || len(p.ready) == 0 {
		return nil
	}
	return reasons.New(reasons.LoadUnknown, "pool", p.GetName())
}

// StopWarnings names the pools whose remaining nodes would be above their target if some nodes stopped.
// nodes have the load now, and then are the nodes at the time of the stop.
func StopWarnings(top *v1.Topology, nodes, then []*v1.Node, figures Figures, ids []string) (warnings []*v1.Reason) {
	stops := func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) }
	for _, p := range loadedPools(top, nodes, figures) {
		if slices.ContainsFunc(p.ready, stops) {
			warnings = append(warnings, p.warning(slices.DeleteFunc(readyIn(then, p.GetName()), stops), "nodes", reasons.List(ids)), p.unknown())
		}
	}
	return withoutNil(warnings)
}

// LossWarnings is like StopWarnings, for the worst loss of a node, a zone and a region in each pool.
func LossWarnings(top *v1.Topology, nodes []*v1.Node, figures Figures) (warnings []*v1.Reason) {
	for _, p := range loadedPools(top, nodes, figures) {
		for _, label := range []string{"id", "zone", "region"} {
			worst := p.largest(label)
			if worst == "" {
				continue
			}
			args := []string{"place", label + "=" + worst}
			if label == "id" {
				args = []string{"nodes", worst}
			}
			warnings = append(warnings, p.warning(slice.Filter(p.ready, func(n *v1.Node) bool { return placeOf(n, label) != worst }), args...))
		}
		warnings = append(warnings, p.unknown())
	}
	return withoutNil(warnings)
}

// largest returns the value of a label under which the pool has the most capacity.
func (p *loaded) largest(label string) (place string) {
	weights := map[string]float64{}
	for _, n := range p.ready {
		if at := placeOf(n, label); at != "" {
			if weights[at] += weightOf(n); weights[at] > weights[place] {
				place = at
			}
		}
	}
	return place
}

func placeOf(n *v1.Node, label string) string {
	value, _ := location.Value(n, label)
	return value
}

func withoutNil(all []*v1.Reason) []*v1.Reason {
	return slices.DeleteFunc(all, func(r *v1.Reason) bool { return r == nil })
}
