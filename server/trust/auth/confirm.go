package auth

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"roster/client/identity"
	"roster/server/rpc/rpcerror"
)

// A member that has just started lacks the newest revocations, even those in its own log. It admits a call
// all the same, and the call then waits for a leader. So the caller is checked again: before a write, and
// before an answer leaves.

// CallerSinceKey is like CallerKey, for the begin of the caller's certificate in RFC 3339.
const CallerSinceKey = "roster-caller-since"

// handleConfirmed runs the handler of an admitted call, and checks its caller again.
func (g *Guard) handleConfirmed(ctx context.Context, method string, req any, handler grpc.UnaryHandler) (any, error) {
	if !g.needsConfirmation(ctx, method) {
		return handler(ctx, req)
	}
	if _, isRead := req.(ReadRequest); isRead || slices.Contains(withoutLeader, method) {
		answer, err := handler(ctx, req)
		if revoked := g.checkAgain(ctx); revoked != nil {
			return nil, revoked
		}
		return answer, err
	}
	if g.config.AwaitState != nil {
		if err := g.config.AwaitState(ctx); err != nil {
			return nil, err
		}
	}
	if err := g.checkAgain(ctx); err != nil {
		return nil, err
	}
	return handler(ctx, req)
}

// needsConfirmation reports whether a user or a member calls the public API with a certificate.
func (g *Guard) needsConfirmation(ctx context.Context, method string) bool {
	role := Caller(ctx).Role
	hasRights := role.IsUser() || role == identity.Member
	return hasRights && g.config.Secure && g.config.RevokedAt != nil && strings.HasPrefix(method, "/roster.v1.")
}

// checkAgain returns an error if the caller's certificate is revoked in the present state.
func (g *Guard) checkAgain(ctx context.Context) error {
	who := Caller(ctx)
	if at := who.RevokedAt(g.config.RevokedAt); !at.IsZero() && !g.callerSince(ctx).After(at) {
		return rpcerror.New(codes.Unauthenticated, rpcerror.Revoked, "the certificate of %s was revoked; fix: issue a new one", who.Party())
	}
	return nil
}

// callerSince returns the begin of the caller's certificate. If that is unknown, any revocation covers it.
func (g *Guard) callerSince(ctx context.Context) time.Time {
	forwarded := metadata.ValueFromIncomingContext(ctx, CallerSinceKey)
	if !g.config.Inner || len(forwarded) != 1 {
		return CertificateBegin(ctx)
	}
	since, _ := time.Parse(time.RFC3339, forwarded[0]) // zero after an error
	return since
}
