package server

import (
	"testing"

	healthv1 "google.golang.org/grpc/health/grpc_health_v1"

	"roster/client"
)

func TestWithoutALeaderOnlyTheHealthCheckForTheLeaderFails(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		alone := g.follower()
		health := healthv1.NewHealthClient(g.client("", alone.address))
		answers := func(service string, want healthv1.HealthCheckResponse_ServingStatus) bool {
			answer, _ := health.Check(g.within(), &healthv1.HealthCheckRequest{Service: service})
			return answer.GetStatus() == want
		}
		g.until("it hears a leader", func() bool { return answers(client.LeaderHealthService, healthv1.HealthCheckResponse_SERVING) })
		for _, m := range g.members {
			if m != alone {
				g.kill(m)
			}
		}
		g.until("it hears none", func() bool { return answers(client.LeaderHealthService, healthv1.HealthCheckResponse_NOT_SERVING) })
		if !answers("", healthv1.HealthCheckResponse_SERVING) {
			t.Error("the plain health check fails too")
		}
	})
}
