package client

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"roster/proto/pause"
)

// A member can stop answering while its connections stay open: its process is
// suspended, its host hangs, or the network loses packets. gRPC's own keepalive needs
// 15 s to notice. So while a call waits, the client sends a health check, which every
// member answers at once. A call that only takes long continues. If the member's disk hangs,
// it answers NOT_SERVING.
const (
	// A call sends health checks more often than a stream, which may wait for hours.
	callCheckInterval   = 500 * time.Millisecond
	streamCheckInterval = 2 * time.Second
	// healthCheckTimeout bounds the wait for the answer of a health check.
	healthCheckTimeout = 1500 * time.Millisecond
)

var (
	// errSilent means that a member received a call and does not answer.
	errSilent = status.Error(codes.Unavailable, "did not answer in time")
	// errNoConnection means that no connection to an address was made in time.
	errNoConnection = status.Error(codes.Unavailable, "could not be connected to in time")
)

// EndSilentCall is a unary interceptor. It ends a call with UNAVAILABLE soon after the
// member stops answering.
func EndSilentCall(ctx context.Context, method string, args, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	if strings.HasPrefix(method, "/grpc.health.") {
		return invoke(ctx, method, args, reply, conn, options...)
	}
	ctx, end := endWhenSilent(ctx, conn, callCheckInterval)
	defer end()
	return silentOr(ctx, invoke(ctx, method, args, reply, conn, options...))
}

// EndSilentStream is EndSilentCall for streams.
func EndSilentStream(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	ctx, end := endWhenSilent(ctx, conn, streamCheckInterval)
	s, err := open(ctx, desc, conn, method, options...)
	if err != nil {
		defer end()
		return nil, silentOr(ctx, err)
	}
	return &healthCheckedStream{ClientStream: s, ctx: ctx, end: end}, nil
}

type healthCheckedStream struct {
	grpc.ClientStream
	ctx context.Context // its cause says why the stream ended
	end func()
}

// RecvMsg receives the next message.
func (s *healthCheckedStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if err == nil {
		return nil
	}
	defer s.end()
	return silentOr(s.ctx, err)
}

// endWhenSilent returns a context that ends when the member at the other end of a
// connection stops answering.
func endWhenSilent(ctx context.Context, conn *grpc.ClientConn, every time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	// A timer costs less than a goroutine, and most calls end before it fires.
	timer := time.AfterFunc(every, func() {
		for answers(ctx, conn) {
			if !pause.For(ctx, every) {
				return
			}
		}
		cancel(errSilent)
	})
	return ctx, func() {
		timer.Stop()
		cancel(nil)
	}
}

// answers reports whether a member answers a health check in time, and its disk works.
func answers(ctx context.Context, conn *grpc.ClientConn) bool {
	own, _ := Attempt(ctx) // a sent health check does not mean that the call was sent
	own, cancel := context.WithTimeout(own, healthCheckTimeout)
	defer cancel()
	answer, err := healthv1.NewHealthClient(conn).Check(own, &healthv1.HealthCheckRequest{})
	silent := status.Code(err) == codes.DeadlineExceeded || answer.GetStatus() == healthv1.HealthCheckResponse_NOT_SERVING
	return !silent || ctx.Err() != nil
}

// silentOr returns err, or errSilent if that ended the call.
func silentOr(ctx context.Context, err error) error {
	if err == nil || !errors.Is(context.Cause(ctx), errSilent) {
		return err
	}
	if sent, ok := ctx.Value(sentKey{}).(*atomic.Bool); ok && !sent.Load() {
		return errNoConnection
	}
	return errSilent
}
