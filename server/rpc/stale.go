package rpc

import (
	"context"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// This file has the rules for a member whose state may be old. While it catches up, it passes the reads of
// users to a member that is current, and begins no watch. An answer from its own state says how old that is,
// and has no advice that destroys something.

// catchUpPause is how often a watch that waits looks whether its member has caught up.
const catchUpPause = 100 * time.Millisecond

// worksWithoutState has the reads that say something true about a member whose state is still empty. Any other
// one would claim that the cluster has no nodes or no topology.
var worksWithoutState = []string{
	v1.ClusterService_GetStatus_FullMethodName,
	v1.EventService_ListEvents_FullMethodName,
	v1.IncidentService_ListIncidents_FullMethodName,
}

// answerRead is the interceptor for reads.
func (m *Member) answerRead(ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	read, isRead := request.(auth.ReadRequest)
	if !isRead || !isPublicAPI(info.FullMethod) {
		return handler(ctx, request)
	}
	if m.knowsNewerRevocation(ctx) {
		return nil, rpcerror.New(codes.Unauthenticated, rpcerror.Revoked, "the member that passes this call on has missed a revocation of its caller")
	}
	if m.ownStateIsUnwanted(ctx) {
		if answer := m.passOn(ctx, info.FullMethod, read); answer != nil {
			return answer, nil
		}
	}
	if read.GetStale() && m.Machine.State().Cluster() == nil && !slices.Contains(worksWithoutState, info.FullMethod) {
		return nil, rpcerror.New(codes.Unavailable, rpcerror.NoLeader,
			"this member has not found a leader since it started, so it does not know the cluster yet: ask another one, or start the other members")
	}
	answer, err := handler(ctx, request)
	if !read.GetStale() && !isStaleStatus(answer) {
		return answer, err
	}
	m.sendAge(ctx) // also an error, such as an unknown node, may be out of date
	if err != nil {
		return nil, err
	}
	return reasons.FilledForStale(answer.(proto.Message)), nil
}

func isStaleStatus(answer any) bool {
	status, isStatus := answer.(*v1.GetStatusResponse)
	return isStatus && status.GetStatus().GetStale()
}

// beginWatch is the interceptor for streams.
func (m *Member) beginWatch(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx := stream.Context()
	if !isPublicAPI(info.FullMethod) {
		return handler(server, stream)
	}
	// A stale snapshot saves this member's own state on purpose, and any other one waits for the leader.
	if info.FullMethod != v1.ClusterService_SaveSnapshot_FullMethodName {
		if err := m.catchUp(ctx); err != nil {
			return err
		}
	}
	header := m.membersHeader(ctx)
	if !m.isCurrent() || info.FullMethod == v1.ClusterService_SaveSnapshot_FullMethodName {
		header = metadata.Join(header, m.ageHeader())
	}
	_ = stream.SetHeader(header) // it fails only if a message was sent
	return handler(server, stream)
}

// catchUp waits until a watch would replay no old changes. A member that finds no leader cannot catch up. It
// sends the caller to another one, if there is one.
func (m *Member) catchUp(ctx context.Context) error {
	for m.ownStateIsUnwanted(ctx) {
		if m.Raft.Leaderless() > leaderTimeout {
			if m.currentMember(ctx) == nil {
				return nil
			}
			return rpcerror.New(codes.Unavailable, rpcerror.NoLeader, "this member has an old state and finds no leader, but another member has one: ask that")
		}
		if !pause.For(ctx, catchUpPause) {
			return toStatus(ctx.Err())
		}
	}
	return nil
}

// awaitState is auth.Config.AwaitState. m may be nil.
func (m *Member) awaitState(ctx context.Context) error {
	if m == nil || m.Raft == nil || m.Raft.WasCurrent() {
		return nil
	}
	return toStatus(m.Leader.Fresh(ctx))
}

// mayHavePresentState reports whether this member has a leader, and is not known to lack its entries.
func (m *Member) mayHavePresentState() bool {
	return m.Leader.HasLeader() && (m.Raft == nil || !m.Raft.CatchingUp()) // some tests have no Raft
}

// ownStateIsUnwanted reports whether this member is catching up, and the caller is a user who has not asked
// for this member's own state.
func (m *Member) ownStateIsUnwanted(ctx context.Context) bool {
	asksForOwn := len(metadata.ValueFromIncomingContext(ctx, client.OwnStateKey)) > 0
	return auth.Caller(ctx).Role.IsUser() && !asksForOwn && m.Raft.CatchingUp()
}

// stateAge returns the age of this member's state, rounded up to seconds.
func (m *Member) stateAge() (age time.Duration, known bool) {
	age, known = m.Raft.StateAge()
	return (age + time.Second - 1).Truncate(time.Second), known
}

// ageHeader returns the header with the age of this member's state.
func (m *Member) ageHeader() metadata.MD {
	age, known := m.stateAge()
	if !known {
		return metadata.Pairs(client.AgeHeader, client.UnknownAge)
	}
	return metadata.Pairs(client.AgeHeader, strconv.Itoa(int(age.Seconds())))
}

// sendAge adds ageHeader to an answer.
func (m *Member) sendAge(ctx context.Context) {
	_ = grpc.SetHeader(ctx, m.ageHeader()) // it fails only outside a call
}
