package planner

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/load/metric"
	"roster/internal/mail/background"
	"roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// sortedLoad returns a copy of a load, sorted by metric and service.
func sortedLoad(load []*v1.ServiceTotal) []*v1.ServiceTotal {
	return slices.SortedFunc(slices.Values(load), func(a, b *v1.ServiceTotal) int {
		return cmp.Or(metric.Compare(a.GetMetric(), b.GetMetric()), cmp.Compare(a.GetService(), b.GetService()))
	})
}

// presentLoad adds up the figures of the ready nodes. If one of them has no figure, the total of
// that service is unknown, and is left out.
func presentLoad(nodes []*v1.Node, figures map[string][]*v1.Figure) (load []*v1.ServiceTotal) {
	for _, name := range metric.OfClients() {
		totals, unknown := map[string]float64{}, map[string]bool{}
		for _, n := range nodes {
			for _, a := range n.GetAssignments() {
				if !health.Working(n, a.GetService()) {
					continue
				}
				if value, known := metric.Share(n, figures[n.GetId()], name, a.GetService()); known {
					totals[a.GetService()] += value
				} else {
					unknown[a.GetService()] = true
				}
			}
		}
		for measured, total := range totals {
			if !unknown[measured] {
				load = append(load, &v1.ServiceTotal{Service: measured, Metric: name, Value: total})
			}
		}
	}
	return load
}

// busiestNodes returns the busiest node for each metric that has a figure.
func busiestNodes(services []served, load []*v1.ServiceTotal) (all []*v1.BusiestNode) {
	for _, name := range metric.OfClients() {
		totals := slice.Filter(load, func(t *v1.ServiceTotal) bool { return t.GetMetric() == name })
		if busiest := busiestNode(services, totals); busiest != nil {
			busiest.Metric = name
			all = append(all, busiest)
		}
	}
	return all
}

// nodeLoad is the load that one node would get.
type nodeLoad struct {
	id    string
	value float64
	// perCapacity is added up separately, so that nodes with the same services get exactly the same one.
	perCapacity float64
}

// busiestNode spreads the totals of one metric over the ready nodes by their capacity, as a balancer
// does. It returns nil if no node gets a known load.
func busiestNode(services []served, totals []*v1.ServiceTotal) *v1.BusiestNode {
	loads := map[string]nodeLoad{}
	var unknown []string
	for _, s := range services {
		total := slice.Find(totals, (*v1.ServiceTotal).GetService, s.name)
		if total == nil {
			if hasClients(s.name) {
				unknown = append(unknown, s.name)
			}
			continue
		}
		capacity := 0.0
		for _, n := range s.nodes {
			capacity += capacityOf(n)
		}
		for _, n := range s.nodes {
			load := loads[n.GetId()]
			load.id = n.GetId()
			load.value += total.GetValue() * capacityOf(n) / capacity
			load.perCapacity += total.GetValue() / capacity
			loads[n.GetId()] = load
		}
	}
	if len(loads) == 0 {
		return nil
	}
	busiest := slices.MaxFunc(slices.Collect(maps.Values(loads)), func(a, b nodeLoad) int {
		return cmp.Or(cmp.Compare(a.perCapacity, b.perCapacity), cmp.Compare(a.value, b.value), placement.Compare(b.id, a.id))
	})
	slices.Sort(unknown)
	return &v1.BusiestNode{Node: busiest.id, Value: busiest.value, UnknownServices: unknown}
}

func capacityOf(n *v1.Node) float64 { return float64(max(1, n.GetCapacity())) }

// hasClients reports whether a service of a preset has a port. Without one, it has no figure that could be missing.
func hasClients(name string) bool {
	return name != service.Outbound && !slices.Contains(background.All(), name)
}
