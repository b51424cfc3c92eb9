package auth_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/server/rpc/rpcerror"
)

func TestOneCertificateHasABoundedNumberOfCallsOpen(t *testing.T) {
	w := newTestServer(t, true)
	// A member may have any number of calls open.
	watch := func(ctx context.Context) error {
		stream, err := healthv1.NewHealthClient(w.as(t, identity.Agent, "node-1")).Watch(ctx, &healthv1.HealthCheckRequest{})
		if err == nil {
			_, err = stream.Recv()
		}
		return err
	}
	watching, leave := context.WithCancel(within(t))
	defer leave()
	open := 0
	for range 40 {
		err := watch(watching)
		if err == nil {
			open++
		} else if status.Code(err) != codes.ResourceExhausted || !rpcerror.Is(err, rpcerror.Busy) {
			t.Fatal(err)
		}
	}
	if open != 32 {
		t.Errorf("%d watches are open, want 32", open)
	}
	if _, err := healthv1.NewHealthClient(w.as(t, identity.Agent, "node-2")).Check(within(t), &healthv1.HealthCheckRequest{}); err != nil {
		t.Errorf("another certificate: %v", err)
	}
	leave()
	await.Within(t, time.Minute, 5*time.Millisecond, "it may call again", func() error { return watch(within(t)) })
}

func TestAnAgentCannotBeginManyRequestsThatItNeverFinishes(t *testing.T) {
	w := newTestServer(t, true)
	conn := w.as(t, identity.Agent, "node-1")
	ctx, leave := context.WithCancel(within(t))
	defer leave()
	for i := range 65 {
		stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, healthv1.Health_Check_FullMethodName)
		if err != nil {
			t.Fatal(err)
		}
		if i == 64 {
			if err := stream.RecvMsg(&healthv1.HealthCheckResponse{}); status.Code(err) != codes.ResourceExhausted {
				t.Errorf("one more: %v", err)
			}
		}
	}
	leave()
	await.Within(t, time.Minute, 5*time.Millisecond, "the ended ones do not count", func() error {
		_, err := healthv1.NewHealthClient(conn).Check(within(t), &healthv1.HealthCheckRequest{})
		return err
	})
}
