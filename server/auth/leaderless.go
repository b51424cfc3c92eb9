package auth

import (
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/problem"
)

// leaderlessFor is how long a member can be without a leader before it refuses the calls
// of users. Such a member might not know the newest revocations.
const leaderlessFor = 10 * time.Second

// checkLeader returns an error if a user calls a member that has had no leader for too
// long. Health checks, reflection, GetStatus and stale reads are still allowed.
func (g *Guard) checkLeader(who identity.Identity, method string, req any) error {
	if !g.config.Secure || !who.Role.IsUser() || g.config.Leaderless == nil || g.config.Leaderless() < leaderlessFor {
		return nil
	}
	if method == v1.ClusterService_GetStatus_FullMethodName || strings.HasPrefix(method, "/grpc.") {
		return nil
	}
	if r, ok := req.(interface{ GetStale() bool }); ok && r.GetStale() {
		return nil
	}
	return problem.New(codes.Unavailable, problem.NoLeader,
		"this member has had no leader for more than %s, and may not know the newest revocations: nothing was done; nodes keep serving. Ask another member; reads work with --stale", leaderlessFor)
}
