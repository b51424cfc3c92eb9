package rpc

import (
	"context"
	"time"

	v1 "roster/proto/roster/v1"
	"roster/server/internal/scale"
)

// figuresTimeout is how long a warning waits for the leader's figures.
const figuresTimeout = 2 * time.Second

// figuresFor returns the figures for warnings about pools with these sizes. If the leader does not
// answer, there are none, and the warnings say that the load is unknown.
func (m *Member) figuresFor(ctx context.Context, sizes []*v1.PoolSize) scale.Figures {
	var all map[string][]*v1.Figure
	if len(sizes) > 0 {
		ctx, cancel := context.WithTimeout(ctx, figuresTimeout)
		defer cancel()
		all, _ = m.Figures(ctx)
	}
	return func(node string) []*v1.Figure { return all[node] }
}
