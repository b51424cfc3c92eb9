package metric

import (
	"slices"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Sum adds up the figures of one metric over nodes. The zero value is an empty sum.
//
//   - A shared store counts once, with the median of what its nodes report.
//   - `cpu` and `queue` belong to a daemon, and count once for all its services on a node.
//   - `cpu` is weighted by the node's capacity: 100 is one busy node of capacity 100.
//   - `sessions` and `connections` count once for services that share a port.
type Sum struct {
	own    float64
	stores map[string][]float64
	nodes  uint32
}

// Add adds the figures that a node has for a metric and for any of the services. It reports
// whether there was one. Call it once for each node.
func (s *Sum) Add(n *v1.Node, figures []*v1.Figure, metric string, services ...string) (found bool) {
	counted := make([]*v1.Figure, 0, 8)
	for _, f := range figures {
		if f.GetMetric() != metric || !slices.Contains(services, f.GetService()) ||
			slices.ContainsFunc(counted, func(other *v1.Figure) bool { return sameSource(n, f, other) }) {
			continue
		}
		counted = append(counted, f)
		switch {
		case f.GetStore() != "":
			if s.stores == nil {
				s.stores = make(map[string][]float64)
			}
			s.stores[f.GetStore()] = append(s.stores[f.GetStore()], f.GetValue())
		case metric == CPU:
			s.own += f.GetValue() * float64(n.GetCapacity()) / 100
		default:
			s.own += f.GetValue()
		}
	}
	if len(counted) > 0 {
		s.nodes++
	}
	return len(counted) > 0
}

// Total returns the sum. It is unknown, not 0, if Nodes returns 0.
func (s *Sum) Total() float64 {
	shared := make([]float64, 0, len(s.stores))
	for _, values := range s.stores {
		slices.Sort(values)
		shared = append(shared, values[len(values)/2])
	}
	slices.Sort(shared) // the order of a map must not change the rounding
	total := s.own
	for _, value := range shared {
		total += value
	}
	return total
}

// Nodes returns the number of nodes that had a figure.
func (s *Sum) Nodes() uint32 { return s.nodes }

// Share returns the figure that a node has for one service. Services that share a port all report
// the clients of that port, so each gets an equal part of them.
func Share(n *v1.Node, figures []*v1.Figure, metric, service string) (value float64, known bool) {
	figures = slice.Filter(figures, func(f *v1.Figure) bool { return f.GetMetric() == metric })
	own := slice.Find(figures, (*v1.Figure).GetService, service)
	if own == nil {
		return 0, false
	}
	sharing := slice.Filter(figures, func(f *v1.Figure) bool { return f == own || sameSource(n, own, f) })
	return own.GetValue() / float64(len(sharing)), true
}

// sameSource reports whether two figures of a node and a metric measure the same thing.
func sameSource(n *v1.Node, a, b *v1.Figure) bool {
	if a.GetStore() != "" || b.GetStore() != "" {
		return a.GetStore() == b.GetStore()
	}
	x, y := claimOf(n, a.GetService()), claimOf(n, b.GetService())
	switch a.GetMetric() {
	case CPU, Queue:
		return x.GetDaemon() != "" && x.GetDaemon() == y.GetDaemon()
	case Sessions, Connections:
		return slices.ContainsFunc(x.GetEndpoints(), func(e *v1.Endpoint) bool {
			return slices.ContainsFunc(y.GetEndpoints(), func(o *v1.Endpoint) bool {
				return e.GetPort() == o.GetPort() && e.GetHost() == o.GetHost()
			})
		})
	}
	return false
}

func claimOf(n *v1.Node, service string) *v1.ServiceClaim {
	return slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName, service)
}
