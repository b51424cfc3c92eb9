package rpc

import (
	"context"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"roster/client"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/auth"
)

// nameMembers is the interceptor that adds membersHeader to each answer, also to that of a health check.
func (m *Member) nameMembers(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	answer, err := handler(ctx, request)
	if err == nil {
		_ = grpc.SetHeader(ctx, m.membersHeader(ctx)) // it fails only outside a call
	}
	return answer, err
}

// membersHeader returns the addresses of the members for a user's client, which keeps them. It returns nil if
// the state may name former members.
func (m *Member) membersHeader(ctx context.Context) metadata.MD {
	if !auth.Caller(ctx).Role.IsUser() || !m.mayHavePresentState() {
		return nil
	}
	addresses := slice.Map(m.Machine.State().Members(), (*v1.Member).GetAddress)
	return metadata.Pairs(client.MembersHeader, strings.Join(addresses, ","))
}
