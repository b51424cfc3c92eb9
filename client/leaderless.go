package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	healthv1 "google.golang.org/grpc/health/grpc_health_v1"

	"roster/proto/pause"
)

// LeaderHealthService is the name of a service in gRPC health checks. A member answers
// SERVING while it leads, or hears and reaches its leader, and is not catching up. Otherwise it
// answers NOT_SERVING.
const LeaderHealthService = "roster.leader"

// A member that is cut off from the others keeps its watches open, and has no changes to
// send. So a watch asks its member whether it hears a leader.
const (
	leaderCheckInterval = time.Second
	// leaderlessChecks is how many checks in a row must fail. An election takes fewer.
	leaderlessChecks = 3
)

// openedOnKey is the context key for an *atomic.Pointer[member]. Client.NewStream stores
// the member of the stream there.
type openedOnKey struct{}

func storeOpenedOn(ctx context.Context, m *member) {
	if on, ok := ctx.Value(openedOnKey{}).(*atomic.Pointer[member]); ok {
		on.Store(m)
	}
}

// leaveWhenCutOff calls leave when m hears no leader and another member does. The next
// call then begins with that member. If no member hears a leader, a watch must stay: with
// certificates, such members refuse a new one. It returns after leave, or when ctx ends.
func (c *Client) leaveWhenCutOff(ctx context.Context, m *member, leave func()) {
	for failed := 0; pause.For(ctx, leaderCheckInterval); {
		switch m.leaderHealth(ctx) {
		case healthv1.HealthCheckResponse_SERVING:
			failed = 0
		case healthv1.HealthCheckResponse_NOT_SERVING:
			failed++
		default:
			continue
		}
		if failed < leaderlessChecks {
			continue
		}
		if other := c.otherWithLeader(ctx, m); other != nil {
			c.log.DebugContext(ctx, "watch leaves a member without a leader", "member", m.address, "next", other.address)
			c.prefer(other)
			leave()
			return
		}
	}
}

// otherWithLeader returns the first member besides m to answer that it hears a leader, or nil.
func (c *Client) otherWithLeader(ctx context.Context, m *member) *member {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	members, _ := c.round() // a closed client has none
	var first atomic.Pointer[member]
	var checks sync.WaitGroup
	for _, other := range members {
		checks.Go(func() {
			if other != m && other.leaderHealth(ctx) == healthv1.HealthCheckResponse_SERVING {
				first.CompareAndSwap(nil, other)
				cancel()
			}
		})
	}
	checks.Wait()
	return first.Load()
}

func (m *member) leaderHealth(ctx context.Context) healthv1.HealthCheckResponse_ServingStatus {
	ctx, cancel := context.WithTimeout(m.client.outgoing(ctx), healthCheckTimeout)
	defer cancel()
	return m.health(ctx, LeaderHealthService)
}
