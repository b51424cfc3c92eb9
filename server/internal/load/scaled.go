package load

import (
	"cmp"
	"time"

	"roster/internal/metric"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

type poolNode struct{ pool, node string }

// scaled has what follows from the figures of the pools with `scale`.
type scaled struct {
	balance    balance
	lacksSince map[poolNode]time.Time
	// answer is never changed, only replaced.
	answer *peerv1.GetScaledResponse
}

// update takes a step. A node is missing if it has lacked its metric for the time grace, since a
// service that has just started has no figures yet.
func (s *scaled) update(c Cluster, figures map[string][]*v1.Figure, load *v1.Load, now time.Time, grace time.Duration) {
	s.answer = &peerv1.GetScaledResponse{}
	s.balance = s.balance.next(c.Nodes, c.Pools, func(node, service string) (float64, bool) {
		for _, f := range figures[node] {
			if f.GetService() == service && f.GetMetric() == metric.Sessions {
				return f.GetValue(), true
			}
		}
		return 0, false
	})
	for at, percent := range s.balance.percents {
		s.answer.Weights = append(s.answer.Weights, &peerv1.LoadWeight{Node: at.node, Service: at.service, Percent: percent})
	}
	before := s.lacksSince
	s.lacksSince = make(map[poolNode]time.Time)
	for _, p := range load.GetPools() {
		missing := &peerv1.MissingMetric{Pool: p.GetPool()}
		for _, node := range p.GetNodesWithoutMetric() {
			since := cmp.Or(before[poolNode{p.GetPool(), node}], now)
			if s.lacksSince[poolNode{p.GetPool(), node}] = since; now.Sub(since) >= grace {
				missing.Nodes = append(missing.Nodes, node)
			}
		}
		if len(missing.GetNodes()) > 0 {
			s.answer.Missing = append(s.answer.Missing, missing)
		}
	}
}

// Scaled returns the weights and the missing figures of the pools with `scale`, or nil before the
// first sample. Callers must not change the result.
func (b *Board) Scaled() *peerv1.GetScaledResponse {
	b.sampling.RLock()
	defer b.sampling.RUnlock()
	return b.scaled.answer
}
