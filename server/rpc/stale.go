package rpc

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"roster/client"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/auth"
	"roster/server/internal/channel"
)

// This file has the rules for a member whose state may be old. While it catches up, it passes the reads of
// users to a member that is current, and begins no watch. An answer from its own state says how old that is,
// and has no advice that destroys something.

// catchUpPause is how often a watch that waits looks whether its member has caught up.
const catchUpPause = 100 * time.Millisecond

// readRequest is the request of any read.
type readRequest interface{ GetStale() bool }

// answerRead is the interceptor for reads.
func (m *Member) answerRead(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	read, isRead := request.(readRequest)
	if !isRead || !isPublicAPI(info.FullMethod) {
		return handler(ctx, request)
	}
	if m.ownStateIsUnwanted(ctx) {
		if answer := m.passOn(ctx, info.FullMethod, request); answer != nil {
			return answer, nil
		}
	}
	answer, err := handler(ctx, request)
	if err != nil || !read.GetStale() && !isStaleStatus(answer) {
		return answer, err
	}
	m.sendAge(ctx)
	return reasons.FilledForStale(answer.(proto.Message)), nil
}

func isStaleStatus(answer any) bool {
	status, isStatus := answer.(*v1.GetStatusResponse)
	return isStatus && status.GetStatus().GetStale()
}

// beginWatch is the interceptor for streams. A watch that began now would replay old changes. It waits
// only if this member can expect to catch up.
func (m *Member) beginWatch(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx := stream.Context()
	for isPublicAPI(info.FullMethod) && m.ownStateIsUnwanted(ctx) && (m.Leader.HasLeader() || m.currentMember(ctx) != nil) {
		if !pause.For(ctx, catchUpPause) {
			return toStatus(ctx.Err())
		}
	}
	_ = stream.SetHeader(m.membersHeader(ctx)) // it fails only if a message was sent
	return handler(server, stream)
}

// ownStateIsUnwanted reports whether this member is catching up, and the caller is a user who has not asked
// for this member's own state.
func (m *Member) ownStateIsUnwanted(ctx context.Context) bool {
	asksForOwn := len(metadata.ValueFromIncomingContext(ctx, client.OwnStateKey)) > 0
	return auth.Caller(ctx).Role.IsUser() && !asksForOwn && m.Raft.CatchingUp()
}

// passOn returns the answer of a member that is current, or nil.
func (m *Member) passOn(ctx context.Context, method string, request any) proto.Message {
	other := m.currentMember(ctx)
	if other == nil {
		return nil
	}
	answer := newAnswer(method)
	var header metadata.MD
	onward := metadata.NewOutgoingContext(ctx, metadata.Pairs(client.OwnStateKey, "true"))
	if other.Invoke(onward, method, request, answer, grpc.Header(&header)) != nil {
		return nil // this member's own answer or error is as good
	}
	if age := header.Get(client.AgeHeader); len(age) > 0 {
		_ = grpc.SetHeader(ctx, metadata.MD{client.AgeHeader: age}) // it fails only outside a call
	}
	if response, isStatus := answer.(*v1.GetStatusResponse); isStatus && response.GetStatus() != nil {
		// `roster member leave` removes the member in answered_by, so that must be the one that was called.
		response.Status.PassedOnTo, response.Status.AnsweredBy = response.GetStatus().GetAnsweredBy(), m.Self
		response.AllowedCalls = auth.AllowedCalls(ctx)
	}
	return answer
}

// newAnswer returns an empty answer of a method that this server has.
func newAnswer(method string) proto.Message {
	name := protoreflect.FullName(strings.ReplaceAll(strings.TrimPrefix(method, "/"), "/", "."))
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(name) // generated code has registered both
	answer, _ := protoregistry.GlobalTypes.FindMessageByName(found.(protoreflect.MethodDescriptor).Output().FullName())
	return answer.New().Interface()
}

// currentMember returns a connection to the first other member that says that it is current, or nil.
func (m *Member) currentMember(ctx context.Context) *grpc.ClientConn {
	ctx, cancel := context.WithTimeout(ctx, answersWithin)
	defer cancel()
	first := make(chan *grpc.ClientConn, 1)
	var checks sync.WaitGroup
	for _, address := range m.otherAddresses() {
		other, err := m.Peers.connect(address)
		if err != nil {
			continue
		}
		checks.Go(func() {
			answer, _ := healthv1.NewHealthClient(other.conn).Check(ctx, &healthv1.HealthCheckRequest{Service: client.LeaderHealthService})
			if answer.GetStatus() == healthv1.HealthCheckResponse_SERVING {
				channel.Offer(first, other.conn)
				cancel()
			}
		})
	}
	checks.Wait()
	close(first)
	return <-first
}

// otherAddresses returns the API addresses of the other members. The state may be too old to have them,
// so those on the disk count too.
func (m *Member) otherAddresses() []string {
	stored, _ := m.Raft.StoredPeers() // without that file, the state must do
	all := slices.Collect(maps.Values(stored))
	for _, other := range m.Machine.State().Members() {
		if other.GetId() != m.Self {
			all = append(all, other.GetAddress())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// stateAge returns the age of this member's state, rounded up to seconds.
func (m *Member) stateAge() (age time.Duration, known bool) {
	age, known = m.Raft.StateAge()
	return (age + time.Second - 1).Truncate(time.Second), known
}

// sendAge adds the age of this member's state to the headers of an answer.
func (m *Member) sendAge(ctx context.Context) {
	text := client.UnknownAge
	if age, known := m.stateAge(); known {
		text = strconv.Itoa(int(age.Seconds()))
	}
	_ = grpc.SetHeader(ctx, metadata.Pairs(client.AgeHeader, text)) // it fails only outside a call
}
