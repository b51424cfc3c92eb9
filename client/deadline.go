package client

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
)

// shortDeadline is the deadline below which connectWithin and EndSilentCall may use up
// more than half of a call's time at one silent member.
const shortDeadline = 2 * connectWithin

// leaveInTime returns the context for one attempt at m. If the deadline is short, it
// sends health checks to all members after a quarter of the time. It ends the attempt
// after half of the time if another member has answered and m has not. So a network that
// is slow for all members ends no attempt. An attempt that cannot be repeated (safe is
// false) is ended only while there is no connection to m.
func (c *Client) leaveInTime(ctx context.Context, m *member, members []*member, safe bool) (_ context.Context, end func()) {
	deadline, ok := ctx.Deadline()
	if !ok || time.Until(deadline) >= shortDeadline || len(members) == 1 {
		return ctx, func() {}
	}
	quarter := time.Until(deadline) / 4
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(quarter, func() {
		if onlyOthersAnswer(ctx, m, members, quarter) && (safe || !m.connected()) {
			cancel(errSilent)
		}
	})
	return ctx, func() {
		timer.Stop()
		cancel(nil)
	}
}

// onlyOthersAnswer reports whether another member answers a health check in time, and m
// does not.
func onlyOthersAnswer(ctx context.Context, m *member, members []*member, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var own, other atomic.Bool
	var checks sync.WaitGroup
	for _, asked := range members {
		checks.Go(func() {
			switch {
			case asked.health(ctx, "") != healthv1.HealthCheckResponse_SERVING:
			case asked == m:
				own.Store(true)
				cancel()
			default:
				other.Store(true)
			}
		})
	}
	checks.Wait()
	return other.Load() && !own.Load()
}

// health returns the member's answer to a health check of a service, or UNKNOWN after an error.
func (m *member) health(ctx context.Context, service string) healthv1.HealthCheckResponse_ServingStatus {
	conn, err := m.acquire()
	if err != nil {
		return healthv1.HealthCheckResponse_UNKNOWN
	}
	var header metadata.MD
	answer, _ := healthv1.NewHealthClient(conn).Check(ctx, &healthv1.HealthCheckRequest{Service: service}, grpc.Header(&header)) // after an error, answer is nil
	m.client.storeMembers(header)
	return answer.GetStatus()
}
