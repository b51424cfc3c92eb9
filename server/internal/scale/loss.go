package scale

import (
	"math"
	"slices"

	"roster/fsm/location"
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
			ready := slice.Filter(nodes, func(n *v1.Node) bool {
				services, _ := servicesIn(n, rule.GetName())
				return len(services) > 0
			})
			all = append(all, loaded{pool{Pool: rule}, DemandOf(rule, ready, figures), ready})
		}
	}
	return all
}

// warning returns a reason if the nodes that are not lost would be above their target. If none
// remains, floors say so. args name the loss.
func (p *loaded) warning(lost func(*v1.Node) bool, args ...string) *v1.Reason {
	left, weight := 0, 0.0
	for _, n := range p.ready {
		if !lost(n) {
			left, weight = left+1, weight+weightOf(n)
		}
	}
	if left == 0 || left == len(p.ready) {
		return nil
	}
	percent := math.Round(100 * p.demand.Likely / (weight * p.GetScale().GetTarget()))
	if percent <= 100 {
		return nil
	}
	return p.figures(reasons.AboveTarget, p.demand, append(args, "pool", p.GetName(), "ready", reasons.Number(left), "percent", reasons.Decimal(percent))...)
}

// unknown returns a reason if some ready nodes have no figure.
func (p *loaded) unknown() *v1.Reason {
	if p.demand.Complete || len(p.ready) == 0 {
		return nil
	}
	return reasons.New(reasons.LoadUnknown, "pool", p.GetName())
}

// StopWarnings names the pools whose remaining nodes would be above their target if some nodes stopped now.
func StopWarnings(top *v1.Topology, nodes []*v1.Node, figures Figures, ids []string) (warnings []*v1.Reason) {
	stops := func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) }
	for _, p := range loadedPools(top, nodes, figures) {
		if slices.ContainsFunc(p.ready, stops) {
			warnings = append(warnings, p.warning(stops, "nodes", reasons.List(ids)), p.unknown())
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
			warnings = append(warnings, p.warning(func(n *v1.Node) bool { return placeOf(n, label) == worst }, args...))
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
