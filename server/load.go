package server

import (
	"context"
	"slices"
	"time"

	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/load"
)

// sampleLoad adds the figures to the leader's history, until ctx ends. The first pause gives all
// members time to relay their figures.
func (m *Member) sampleLoad(ctx context.Context, board *load.Board) error {
	for pause.For(ctx, load.Interval(m.hub.Heartbeat())) {
		board.Sample(load.ClusterOf(m.machine.State()), time.Now())
	}
	return ctx.Err()
}

// followScaled asks the leader for the weights and the missing figures of the pools with `scale`,
// while there is such a pool.
func (m *Member) followScaled(ctx context.Context) error {
	for pause.For(ctx, m.hub.Heartbeat()*time.Duration(load.Stride(m.machine.State().NodeCount()))) {
		if !slices.ContainsFunc(m.machine.State().Effective().GetPools(), func(p *v1.Pool) bool { return p.GetScale() != nil }) {
			m.hub.SetScaled(nil)
		} else if scaled, err := m.services.Scaled(ctx); err != nil {
			m.log.Debug("the leader does not tell the weights", "error", err)
		} else {
			m.hub.SetScaled(scaled)
		}
	}
	return nil
}
