package http

import (
	"context"
	"slices"

	v1 "roster/proto/roster/v1"
)

// leads reports whether the member that gave a status is the leader.
func leads(s *v1.Status) bool {
	return slices.ContainsFunc(s.GetMembers(), func(m *v1.StatusMember) bool { return m.GetLeader() && m.GetId() == s.GetAnsweredBy() })
}

// loadOf returns the load if this member leads, and otherwise nil. So a sum over all members counts
// it once.
func (c Config) loadOf(ctx context.Context, s *v1.Status) *v1.Load {
	if !leads(s) {
		return nil
	}
	answer, _ := v1.NewLoadServiceClient(c.API).ListLoad(ctx, &v1.ListLoadRequest{}) // without it, the load has no series
	return answer.GetLoad()
}

// collectLoad adds the totals. No series has a node as its label, and an unknown value has none.
func (g gauges) collectLoad(load *v1.Load) {
	if load == nil {
		return
	}
	for _, service := range load.GetServices() {
		for _, s := range service.GetSeries() {
			g.put("service_load", "Total of a metric over the ready nodes of a service.", s.GetValue(), "service", service.GetService(), "metric", s.GetMetric())
		}
	}
	for _, p := range load.GetPools() {
		for _, s := range p.GetSeries() {
			g.put("pool_load", "Total of a metric over the ready services of a pool.", s.GetValue(), "pool", p.GetPool(), "metric", s.GetMetric())
		}
		g.put("pool_size", "Size of a pool in nodes.", float64(p.GetSize()), "pool", p.GetPool())
		g.put("pool_ready_nodes", "Nodes of a pool with a ready service.", float64(p.GetReadyNodes()), "pool", p.GetPool())
		if p.GetScale() != nil {
			g.put("pool_load_target", "Target of all ready nodes of a pool with scale.", p.GetTotalTarget(), "pool", p.GetPool(), "metric", p.GetScale().GetMetric())
			g.put("pool_nodes_without_metric", "Ready nodes of a pool with scale that send no figure for its metric.", float64(len(p.GetNodesWithoutMetric())), "pool", p.GetPool())
		}
	}
	g.put("nodes_without_figures", "Nodes with a ready service that send no figures.", float64(len(load.GetNodesWithoutFigures())))
}
