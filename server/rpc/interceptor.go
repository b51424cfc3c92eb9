package rpc

import (
	"context"
	"log/slog"
	"runtime/debug"
	"strconv"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/fsm"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// interceptor wraps every call that auth.Guard accepted. It sets the headers, recovers
// from panics, and fills in request ids and the text of reasons. Reasons are stored without
// text. The member renders the text, so that every client shows the same sentence.
type interceptor struct {
	machine *fsm.Machine
	log     *slog.Logger
}

func (i interceptor) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (answer any, err error) {
	defer func() {
		err = i.finish(ctx, info.FullMethod, recover(), err)
		_ = grpc.SetHeader(ctx, i.headers()) // it fails only if the header was already sent; the next answer has one again
	}()
	filled := isPublicAPI(info.FullMethod) && fillRequestIDs(request, i.machine.State().Time())
	answer, err = handler(ctx, request)
	if filled {
		err = withoutRequestID(err)
	}
	if message, ok := answer.(proto.Message); ok && err == nil && isPublicAPI(info.FullMethod) {
		return reasons.Filled(message), nil
	}
	return answer, err
}

func (i interceptor) stream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) (err error) {
	defer func() { err = i.finish(stream.Context(), info.FullMethod, recover(), err) }()
	_ = stream.SetHeader(i.headers()) // as above
	if isPublicAPI(info.FullMethod) {
		stream = textSender{stream}
	}
	return handler(server, stream)
}

func (i interceptor) headers() metadata.MD {
	state := i.machine.State()
	return metadata.Pairs(client.TimeHeader, strconv.FormatInt(state.Time().UnixMilli(), 10), client.ClusterHeader, state.Cluster().GetName())
}

// finish returns the error of a call. It logs only faults of the server. Callers learn about
// their own mistakes from the answer.
//
// A panic in a handler must not crash the member. The client would retry on the next
// member and crash that member too. Recovering is safe, since handlers change the state
// only through the Raft log. A panic in the state machine still stops the member.
func (i interceptor) finish(ctx context.Context, method string, panicked any, err error) error {
	if panicked != nil {
		i.log.Error("a handler panicked", "method", method, "panic", panicked, "stack", string(debug.Stack()))
		err = rpcerror.New(codes.Internal, rpcerror.Internal, "internal error in Roster; see the log of this member: %v", panicked)
	}
	switch status.Code(err) {
	case codes.Internal, codes.Unknown, codes.DataLoss:
		if ctx.Err() == nil {
			i.log.Error("call failed", "method", method, "caller", auth.Caller(ctx).URI(), "error", err)
		}
	}
	return err
}

// textSender adds the text to the reasons in the messages of a stream.
type textSender struct{ grpc.ServerStream }

func (s textSender) SendMsg(m any) error {
	if message, ok := m.(proto.Message); ok {
		m = reasons.Filled(message)
	}
	return s.ServerStream.SendMsg(m)
}

// isPublicAPI reports whether a method is meant for users. Only their responses need the
// text of reasons: members and agents do not display reasons.
func isPublicAPI(method string) bool {
	return strings.HasPrefix(method, "/roster.v1.") && !strings.HasPrefix(method, "/"+v1.AgentService_ServiceDesc.ServiceName+"/")
}
