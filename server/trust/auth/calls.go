package auth

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// These constants bound how many calls one certificate may have open at once, including
// watches. Members have no such bound, since they forward the calls of others.
const (
	agentCalls = 32
	userCalls  = 512
)

// agentRequests limits an agent's open calls, including those whose request is not read
// yet. It exceeds agentCalls, so that an agent usually gets Guard.begin's clearer error.
const agentRequests = 2 * agentCalls

// calls counts the open calls of each caller. The zero value is ready for use.
type calls struct {
	mu   sync.Mutex
	open map[string]int
}

// begin counts a new call. It returns false if the caller has reached the limit most.
func (c *calls) begin(name string, most int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open[name] >= most {
		return false
	}
	if c.open == nil {
		c.open = map[string]int{}
	}
	c.open[name]++
	return true
}

func (c *calls) end(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open[name]--; c.open[name] == 0 {
		delete(c.open, name)
	}
}

// Tap is a tap.ServerInHandle that enforces agentRequests. The server reads a whole
// request, perhaps several megabytes, before Unary sees the call. Without this limit,
// one faulty mail host could exhaust the memory of all members.
func (g *Guard) Tap(ctx context.Context, _ *tap.Info) (context.Context, error) {
	state, ok := tlsState(ctx)
	if !ok {
		return ctx, nil
	}
	who, err := identity.FromTLS(state)
	if err != nil || who.Role != identity.Agent {
		return ctx, nil // see anonymousConn, and begin
	}
	if !g.requested.begin(who.Name, agentRequests) {
		return ctx, status.Errorf(codes.ResourceExhausted, "%s has %d calls open on this member, as many as an agent may have", who, agentRequests)
	}
	context.AfterFunc(ctx, func() { g.requested.end(who.Name) })
	return ctx, nil
}

// begin counts a call until end is called. It returns an error if the caller has too
// many open calls.
func (g *Guard) begin(who identity.Identity) (end func(), err error) {
	most := userCalls
	if who.Role == identity.Agent {
		most = agentCalls
	}
	// Without certificates, all callers have the same name.
	if !g.config.Secure || who.Role == identity.Member {
		return func() {}, nil
	}
	name := who.URI()
	if !g.open.begin(name, most) {
		return nil, rpcerror.New(codes.ResourceExhausted, rpcerror.Busy,
			"%s has %d calls open on this member, as many as one certificate may have: end some of its watches, or use one certificate for each program", who, most)
	}
	return func() { g.open.end(name) }, nil
}

// leaderlessFor is how long a member can be without a leader before it refuses the calls
// of users. Such a member might not know the newest revocations.
const leaderlessFor = 10 * time.Second

// ReadRequest is the request of any read.
type ReadRequest interface{ GetStale() bool }

// withoutLeader has the reads that help most while there is no leader. They answer from the member's own state.
var withoutLeader = []string{
	v1.ClusterService_GetStatus_FullMethodName,
	v1.IncidentService_ListIncidents_FullMethodName,
	v1.IncidentService_GetIncident_FullMethodName,
	v1.DebugService_GetProcess_FullMethodName,
}

// checkLeader returns an error if a user calls a member that has had no leader for too
// long. Health checks, reflection, stale reads and those of withoutLeader are still allowed.
func (g *Guard) checkLeader(who identity.Identity, method string, req any) error {
	if !g.config.Secure || !who.Role.IsUser() || g.config.Leaderless == nil || g.config.Leaderless() < leaderlessFor {
		return nil
	}
	if slices.Contains(withoutLeader, method) || strings.HasPrefix(method, "/grpc.") {
		return nil
	}
	if r, ok := req.(ReadRequest); ok && r.GetStale() {
		return nil
	}
	return rpcerror.New(codes.Unavailable, rpcerror.NoLeader,
		"this member has had no leader for more than %s, and may not know the newest revocations: nothing was done; nodes keep serving. Ask another member; reads work with --stale", leaderlessFor)
}
