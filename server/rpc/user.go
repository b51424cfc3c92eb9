package rpc

import (
	"context"

	v1 "roster/proto/roster/v1"
	"roster/server/internal/party"
)

// users implements UserService.
type users struct {
	v1.UnimplementedUserServiceServer
	Member
}

// ListUsers implements UserService.
func (s *users) ListUsers(ctx context.Context, r *v1.ListUsersRequest) (*v1.ListUsersResponse, error) {
	state, err := s.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	page, next, err := pageOf(party.Users(state, s.Expiry.Seen()), party.Key, r)
	return &v1.ListUsersResponse{Users: page, Index: state.Index(), NextPageToken: next}, err
}
