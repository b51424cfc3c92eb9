package client

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc/stats"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	v1 "roster/proto/roster/v1"
)

// readVerbs are the first words in the names of methods that change nothing.
var readVerbs = []string{"Get", "List", "Plan", "Diff", "Read", "Check", "Watch", "Simulate", "Survive", "Explain", "Compare"}

// idempotentWrites are the writes that need no request id.
var idempotentWrites = []string{
	v1.MaintenanceService_NextMaintenanceNodes_FullMethodName,
	v1.BackendService_ReportRenderer_FullMethodName,
	v1.HostService_ReportAddresses_FullMethodName,
	v1.VerifyService_ReportVerifier_FullMethodName,
}

// repeatable reports whether a call may be repeated after it may have reached a member.
// That is safe for reads, for asking a maintenance for nodes, for the report of a renderer or a
// verifier, and if every write in the call has a request id. All other calls count as unsafe.
func repeatable(method string, args any) bool {
	if reads(method) || slices.Contains(idempotentWrites, method) {
		return true
	}
	m, ok := args.(proto.Message)
	return ok && hasRequestID(m.ProtoReflect())
}

// reads reports whether a method changes nothing, by its name.
func reads(method string) bool {
	name := method[strings.LastIndexByte(method, '/')+1:]
	return slices.ContainsFunc(readVerbs, func(v string) bool { return strings.HasPrefix(name, v) })
}

// hasRequestID reports whether the message has a request id. If the message has only a
// list, as in UpdateNodes, it checks each message in the list.
func hasRequestID(m protoreflect.Message) bool {
	fields := m.Descriptor().Fields()
	if id := fields.ByName("request_id"); id != nil && id.Kind() == protoreflect.StringKind {
		return m.Get(id).String() != ""
	}
	if fields.Len() != 1 || !fields.Get(0).IsList() || fields.Get(0).Message() == nil {
		return false
	}
	list := m.Get(fields.Get(0)).List()
	for i := range list.Len() {
		if !hasRequestID(list.Get(i).Message()) {
			return false
		}
	}
	return true
}

// Attempt marks the context of one call on a connection that has Sent as a stats
// handler. sent then reports whether the request may have reached the other side.
func Attempt(ctx context.Context) (_ context.Context, sent func() bool) {
	flag := new(atomic.Bool)
	return context.WithValue(ctx, sentKey{}, flag), flag.Load
}

// sentKey is the context key for the flag of one attempt.
type sentKey struct{}

// Sent sets the flag of an attempt when its request header is written to a connection.
// Before that, no member can have received the request.
type Sent struct{}

// TagRPC implements stats.Handler.
func (Sent) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// HandleRPC implements stats.Handler.
func (Sent) HandleRPC(ctx context.Context, s stats.RPCStats) {
	if _, ok := s.(*stats.OutHeader); ok {
		MarkSent(ctx)
	}
}

// MarkSent sets the flag of an attempt, for callers that send the request in another
// way.
func MarkSent(ctx context.Context) {
	if flag, ok := ctx.Value(sentKey{}).(*atomic.Bool); ok {
		flag.Store(true)
	}
}

// TagConn implements stats.Handler.
func (Sent) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn implements stats.Handler.
func (Sent) HandleConn(context.Context, stats.ConnStats) {}
