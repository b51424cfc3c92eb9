package auth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"roster/client/identity"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/accept"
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

// CertificateBegin returns the NotBefore time of the caller's certificate, or the zero
// time if the caller has no certificate.
func CertificateBegin(ctx context.Context) time.Time {
	if leaf := Certificate(ctx); leaf != nil {
		return leaf.NotBefore
	}
	return time.Time{}
}

// Certificate returns the certificate of the caller's connection, or nil.
func Certificate(ctx context.Context) *x509.Certificate {
	if state, _ := tlsState(ctx); len(state.PeerCertificates) > 0 {
		return state.PeerCertificates[0]
	}
	return nil
}

// NodeOf returns the caller's node if the caller is an agent. An agent may only see its
// own node. ok is false for all other callers.
func NodeOf(ctx context.Context) (node string, ok bool) {
	if who := Caller(ctx); who.Role == identity.Agent {
		return who.Name, true
	}
	return "", false
}

// CheckMember returns an error unless the caller may act as the named member. If the
// cluster runs without certificates, every local caller is allowed. CheckMember always
// fails if no Guard has checked the call.
func CheckMember(ctx context.Context, name string) error {
	c, known := ctx.Value(callerKey{}).(caller)
	switch {
	case !known:
		return unauthenticated("it is not known who calls")
	case !c.proven, c.identity.Role == identity.Member && c.identity.Name == name:
		return nil
	}
	return rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole, "%s may not speak for member %q: only its own certificate may", c.identity, name)
}

// CheckNode returns an error unless the caller may act as the agent of node. If the
// cluster runs without certificates, every local caller is allowed. CheckNode always
// fails if no Guard has checked the call.
func CheckNode(ctx context.Context, node string) error {
	c, known := ctx.Value(callerKey{}).(caller)
	own, isAgent := NodeOf(ctx)
	switch {
	case !known:
		return unauthenticated("it is not known who calls")
	case !c.proven, isAgent && own == node:
		return nil
	case isAgent:
		return rpcerror.New(codes.PermissionDenied, rpcerror.WrongNode,
			"%s may not speak for node %q: an agent's certificate has the name of its own node", c.identity, node)
	}
	return rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole,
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

// SourceOf returns the caller's IPv4 address or IPv6 /64 network, without the port. A
// limit per source therefore applies to a whole host.
func SourceOf(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return accept.Source(p.Addr)
	}
	return ""
}

// AddressOf returns the caller's IP address. It is not valid if that is unknown.
func AddressOf(ctx context.Context) netip.Addr {
	address, _ := netip.ParseAddrPort(peerAddress(ctx))
	return address.Addr().Unmap().WithZone("")
}

func peerAddress(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return p.Addr.String()
	}
	return ""
}

func unauthenticated(why string) error {
	return rpcerror.New(codes.Unauthenticated, rpcerror.Unauthenticated, "%s", why)
}
