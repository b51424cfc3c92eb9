package auth

import (
	"context"
	"crypto/tls"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"roster/client/identity"
	"roster/server/accept"
	"roster/server/problem"
)

// callerKey is the context key of the caller.
type callerKey struct{}

type caller struct {
	identity identity.Identity
	// proven means that a certificate proves the identity. Otherwise, any program on
	// this machine can be the caller.
	proven bool
}

// Caller returns the identity of the caller. It is empty if no Guard has checked the
// call. Code that needs an identity must refuse such a call.
func Caller(ctx context.Context) identity.Identity {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c.identity
}

// CertificateBegin returns when the caller's certificate began. It is zero for a caller
// without one.
func CertificateBegin(ctx context.Context) time.Time {
	if state, _ := tlsState(ctx); len(state.PeerCertificates) > 0 {
		return state.PeerCertificates[0].NotBefore
	}
	return time.Time{}
}

// NodeOf returns the node of an agent. An agent may only see its own node. ok is
// false for all other callers.
func NodeOf(ctx context.Context) (node string, ok bool) {
	if who := Caller(ctx); who.Role == identity.Agent {
		return who.Name, true
	}
	return "", false
}

// CheckMember returns an error if the caller may not act as a member. Without
// certificates, every caller on the machine may. Outside of a guarded call, no caller
// may.
func CheckMember(ctx context.Context, name string) error {
	c, known := ctx.Value(callerKey{}).(caller)
	switch {
	case !known:
		return unauthenticated("it is not known who calls")
	case !c.proven, c.identity.Role == identity.Member && c.identity.Name == name:
		return nil
	}
	return problem.New(codes.PermissionDenied, problem.WrongRole, "%s may not speak for member %q: only its own certificate may", c.identity, name)
}

// CheckNode returns an error if the caller may not act as the agent of a node.
// Without certificates, every caller on the machine may. Outside of a guarded call,
// no caller may.
func CheckNode(ctx context.Context, node string) error {
	c, known := ctx.Value(callerKey{}).(caller)
	own, isAgent := NodeOf(ctx)
	switch {
	case !known:
		return unauthenticated("it is not known who calls")
	case !c.proven, isAgent && own == node:
		return nil
	case isAgent:
		return problem.New(codes.PermissionDenied, problem.WrongNode,
			"%s may not speak for node %q: an agent's certificate has the name of its own node", c.identity, node)
	}
	return problem.New(codes.PermissionDenied, problem.WrongRole,
		"%s may not speak for node %q: its role is %s, needed is agent", c.identity, node, c.identity.Role)
}

// tlsState returns the TLS state of a call's connection, or false if it has no TLS.
func tlsState(ctx context.Context) (tls.ConnectionState, bool) {
	p, _ := peer.FromContext(ctx)
	if p == nil {
		return tls.ConnectionState{}, false
	}
	info, ok := p.AuthInfo.(credentials.TLSInfo)
	return info.State, ok
}

// SourceOf returns the address that a call comes from, without the port. It is the
// network for IPv6. So a limit for each source holds for a whole host.
func SourceOf(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return accept.Source(p.Addr)
	}
	return ""
}

func peerAddress(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return p.Addr.String()
	}
	return ""
}

func unauthenticated(why string) error {
	return problem.New(codes.Unauthenticated, problem.Unauthenticated, "%s", why)
}
