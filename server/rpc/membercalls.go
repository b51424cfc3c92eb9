package rpc

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/party"
	"roster/server/problem"
)

// joinCalls are the calls that `roster join` makes with the certificate of the new member.
var joinCalls = []string{
	v1.ClusterService_JoinMember_FullMethodName, v1.ClusterService_GetStatus_FullMethodName, v1.ClusterService_ListMembers_FullMethodName,
}

// CheckMemberCall returns an error if a caller with a member certificate may not call a
// method of the public API. Only current members have all rights of that role. Other
// owners of such a certificate may only join. PeerService has its own checks, since members
// call each other before they know who the members are.
func (m *Member) CheckMemberCall(ctx context.Context, who identity.Identity, method string) error {
	if !strings.HasPrefix(method, "/roster.v1.") || who.Name == m.Name || m.refuseMemberCall(who, method) == nil {
		return nil
	}
	// The member's record or the use of its token may be in the log, and not applied here yet.
	if err := m.Leader.Fresh(ctx); err != nil {
		return toStatus(err)
	}
	return m.refuseMemberCall(who, method)
}

func (m *Member) refuseMemberCall(who identity.Identity, method string) error {
	switch state := m.Machine.State(); {
	case party.IsMember(state, who.Name):
		return nil
	case m.Signer != nil && party.Former(state, who.Name):
		return problem.New(codes.Unauthenticated, problem.Revoked,
			"the certificate of %s is from before the last restore or recovery; fix: run `roster join` with a new token and an empty data folder", who)
	case slices.Contains(joinCalls, method):
		return nil
	}
	return notAMember(who)
}

func notAMember(who identity.Identity) error {
	return problem.New(codes.PermissionDenied, problem.WrongRole, "%s is no member of this cluster: `roster member list` shows the members", who)
}
