package rpc

import (
	"context"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"roster/fsm/planner"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// userGroupServer implements UserGroupService.
type userGroupServer struct {
	v1.UnimplementedUserGroupServiceServer
	Member
}

// ExplainUser implements UserGroupService.
func (u *userGroupServer) ExplainUser(ctx context.Context, r *v1.ExplainUserRequest) (*v1.ExplainUserResponse, error) {
	if strings.TrimSpace(r.GetUser()) == "" {
		return nil, rpcerror.Invalid("the user's name is missing; fix: give one such as ann@example.org")
	}
	state, err := u.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	places := planner.Cluster(state, state.Effective(), state.Later(time.Now())).Users().Places(r.GetUser())
	if len(places) == 0 {
		return nil, rpcerror.New(codes.FailedPrecondition, rpcerror.Conflict, "users have no fixed node; fix: give the pool of Dovecot `users: by-name`")
	}
	return &v1.ExplainUserResponse{Places: places, Index: state.Index()}, nil
}

// ConfirmFenced implements UserGroupService.
func (u *userGroupServer) ConfirmFenced(ctx context.Context, r *v1.ConfirmFencedRequest) (*v1.ConfirmFencedResponse, error) {
	result, err := u.Leader.write(ctx, r.GetRequestId(), &storev1.ConfirmFenced{Id: r.GetId()})
	if err != nil {
		return nil, err
	}
	return &v1.ConfirmFencedResponse{Index: result.GetIndex()}, nil
}
