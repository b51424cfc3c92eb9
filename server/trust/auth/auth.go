// Package auth decides who may call which method on a member's API port. It has one
// table with the allowed roles of each method. Its interceptors check every call
// before anything else runs, also before a call is forwarded to the leader.
//
// A method that is not in the table is denied. The caller's identity comes from its
// verified certificate. The interceptors store it in the context, where handlers read
// it with Caller. An agent may act only for its own node. A handler that gets a
// node's name from an agent must call CheckNode.
//
// Without certificates, only loopback addresses are allowed. Every caller is then the
// user "local", who may do everything, and agents may act for any node.
//
// The package must not know what the methods do. Start reading at Guard. A Guard is
// safe for concurrent use.
package auth

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/accept"
)

// LocalUser is the name of every caller if there are no certificates.
const LocalUser = "local"

// Config configures a Guard.
type Config struct {
	// ClusterName is the cluster that callers must belong to.
	ClusterName string
	// ClusterID returns the cluster's id, or an empty string while it is not known. It
	// may be nil.
	ClusterID func() string
	// RevokedAt returns when the certificates of a party (see Identity.Party) were last
	// revoked. It may be nil.
	RevokedAt func(party string) time.Time
	// AwaitState returns once the member's state has been current since its start. It may be nil.
	AwaitState func(context.Context) error
	// CheckMemberCall returns an error if a member, or root on its host, may not make a call
	// that the table allows. It may be nil.
	CheckMemberCall func(ctx context.Context, who identity.Identity, method string) error
	// Leaderless returns for how long this member has known no leader. It may be nil.
	Leaderless func() time.Duration
	// Secure means that callers need certificates. Otherwise they must call from
	// loopback.
	Secure bool
	// LocalUsers has other names than LocalUser for callers without certificates, by IP address.
	// It is for tests.
	LocalUsers map[string]string
	// Inner is true for the in-memory gRPC server behind the member's HTTP port. The HTTP
	// port authenticates the caller, and sends the identity under CallerKey.
	Inner bool
	// Refused is called with the caller, the method and the source address of each
	// unauthenticated or forbidden call. It must not block. It may be nil.
	Refused func(who identity.Identity, what, source string)
	// Logger receives the refused calls. Nil: they are not logged.
	Logger *slog.Logger
}

// CallerKey is the metadata key under which the HTTP port sends the caller's identity.
// Servers without Config.Inner ignore the key.
const CallerKey = "roster-caller"

// AddressKey is the metadata key under which the HTTP port sends the caller's address to
// an inner server.
const AddressKey = "roster-caller-address"

// withAddress returns a context with the address that the HTTP port has sent.
func withAddress(ctx context.Context) context.Context {
	values := metadata.ValueFromIncomingContext(ctx, AddressKey)
	if len(values) != 1 {
		return ctx
	}
	address, err := netip.ParseAddrPort(values[0])
	if err != nil {
		return ctx
	}
	return peer.NewContext(ctx, &peer.Peer{Addr: net.TCPAddrFromAddrPort(address)})
}

// Guard checks each call before its handler runs.
type Guard struct {
	config Config
	log    *slog.Logger
	// denied limits how often the log reports the same denied call of one caller.
	denied accept.LogLimiter
	// open counts the calls that admit has allowed. requested counts the calls of agents as
	// soon as their headers arrive, see Tap.
	open, requested calls
}

// New returns a Guard.
func New(config Config) *Guard {
	return &Guard{config: config, log: cmp.Or(config.Logger, slog.New(slog.DiscardHandler))}
}

// Unary is a grpc.UnaryServerInterceptor. It must be the first one.
func (g *Guard) Unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	ctx, end, err := g.admit(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	defer end()
	if err := g.checkLeader(Caller(ctx), info.FullMethod, req); err != nil {
		return nil, err
	}
	return g.handleConfirmed(ctx, info.FullMethod, req, handler)
}

// Stream is a grpc.StreamServerInterceptor. It must be the first one.
func (g *Guard) Stream(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	ctx, end, err := g.admit(stream.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	defer end()
	return handler(srv, &guardedStream{stream, ctx, g, info.FullMethod})
}

// guardedStream is a stream whose context has the caller's identity.
type guardedStream struct {
	grpc.ServerStream
	ctx    context.Context
	guard  *Guard
	method string
}

// RecvMsg receives a request and checks it.
func (a *guardedStream) RecvMsg(m any) error {
	if err := a.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	return a.guard.checkLeader(Caller(a.ctx), a.method, m)
}

// SendMsg sends an answer, unless the caller's certificate has been revoked.
func (a *guardedStream) SendMsg(m any) error {
	if a.guard.needsConfirmation(a.ctx, a.method) {
		if err := a.guard.checkAgain(a.ctx); err != nil {
			return err
		}
	}
	return a.ServerStream.SendMsg(m)
}

func (a *guardedStream) Context() context.Context { return a.ctx }

// admit authenticates and authorises a call. Call end when the call has finished.
// Repeated refusals of the same call are logged at most once a minute.
func (g *Guard) admit(ctx context.Context, method string) (_ context.Context, end func(), err error) {
	if g.config.Inner {
		ctx = withAddress(ctx)
	}
	who, err := g.identify(ctx)
	if g.joins(ctx, method) {
		// The handler authorizes this call by the join token in the request.
		who, err = identity.Identity{Cluster: g.config.ClusterName, Role: joining, Name: SourceOf(ctx)}, g.checkClusterID(ctx)
	} else if err == nil {
		err = g.authorise(ctx, method, who)
	}
	if err == nil {
		end, err = g.begin(who)
	}
	if err != nil {
		if code := status.Code(err); g.config.Refused != nil && (code == codes.PermissionDenied || code == codes.Unauthenticated) {
			g.config.Refused(who, method, SourceOf(ctx))
		}
		if g.denied.Allow(method+" "+who.String()+" "+SourceOf(ctx), time.Now()) {
			g.log.WarnContext(ctx, "call denied", "method", method, "caller", who.String(), "peer", peerAddress(ctx), "err", client.Sentence(err))
		}
		return nil, nil, err
	}
	return context.WithValue(ctx, callerKey{}, caller{identity: who, proven: g.config.Secure}), end, nil
}

// joining is the role of a caller with only a join token. No certificate has this role.
const joining identity.Role = "joining"

// joins reports whether a caller without a certificate wants to use a join token.
func (g *Guard) joins(ctx context.Context, method string) bool {
	state, ok := tlsState(ctx)
	return ok && len(state.PeerCertificates) == 0 && !g.config.Inner && method == v1.CertificateService_Join_FullMethodName
}

// identify returns the caller's identity.
func (g *Guard) identify(ctx context.Context) (identity.Identity, error) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return identity.Identity{}, unauthenticated("it is not known where the call comes from")
	}
	if g.config.Inner && g.config.Secure {
		return forwardedIdentity(ctx)
	}
	if !g.config.Secure {
		if !g.config.Inner && !fromLoopback(p.Addr) {
			return identity.Identity{}, unauthenticated(fmt.Sprintf("this member has no certificates and answers on loopback only, not to %s", p.Addr))
		}
		return identity.Identity{Cluster: g.config.ClusterName, Role: identity.Admin, Name: g.localUser(p.Addr)}, nil
	}
	state, ok := tlsState(ctx)
	if !ok {
		return identity.Identity{}, unauthenticated("the connection has no TLS: show a certificate of this cluster")
	}
	who, err := identity.FromTLS(state)
	if err != nil {
		return identity.Identity{}, unauthenticated(err.Error())
	}
	if g.config.RevokedAt != nil {
		if err := identity.CheckRevoked(state.PeerCertificates[0], g.config.RevokedAt); err != nil {
			return who, rpcerror.New(codes.Unauthenticated, rpcerror.Revoked, "%s", err)
		}
	}
	return who, nil
}

// forwardedIdentity returns the identity that the HTTP port has sent.
func forwardedIdentity(ctx context.Context) (identity.Identity, error) {
	uris := metadata.ValueFromIncomingContext(ctx, CallerKey)
	if len(uris) != 1 {
		return identity.Identity{}, unauthenticated("it is not known who calls")
	}
	who, err := identity.Parse(uris[0])
	if err != nil {
		return identity.Identity{}, unauthenticated(err.Error())
	}
	return who, nil
}

// authorise returns an error if the caller may not make this call.
func (g *Guard) authorise(ctx context.Context, method string, who identity.Identity) error {
	if who.Cluster != g.config.ClusterName {
		return rpcerror.New(codes.PermissionDenied, rpcerror.WrongCluster,
			"%s is of another cluster, this is %q: use a certificate of this cluster", who, g.config.ClusterName)
	}
	if table[method] == nil || g.config.Secure {
		if err := CheckRole(method, who); err != nil {
			return err
		}
	}
	if err := g.checkClusterID(ctx); err != nil {
		return err
	}
	_, isRoot := who.RootsMember()
	dependsOnMember := isRoot || who.Role == identity.Member
	if !dependsOnMember || g.config.CheckMemberCall == nil {
		return nil
	}
	return g.config.CheckMemberCall(ctx, who, method)
}

// checkClusterID returns an error if the call is for another cluster id. It accepts a
// call without an id, and any call while this member does not know the cluster's id.
func (g *Guard) checkClusterID(ctx context.Context) error {
	meant := metadata.ValueFromIncomingContext(ctx, client.ClusterIDKey)
	if len(meant) == 0 || g.config.ClusterID == nil {
		return nil
	}
	ours := g.config.ClusterID()
	for _, id := range meant {
		if ours != "" && id != ours {
			return rpcerror.New(codes.FailedPrecondition, rpcerror.WrongCluster,
				"the call is for cluster id %s, this is %s (%s): check the members' addresses", id, ours, g.config.ClusterName)
		}
	}
	return nil
}

// fromLoopback reports whether a connection comes from this machine over IP.
func fromLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// localUser returns the name of a caller without a certificate.
func (g *Guard) localUser(from net.Addr) string {
	if tcp, is := from.(*net.TCPAddr); is && g.config.LocalUsers != nil {
		return cmp.Or(g.config.LocalUsers[tcp.IP.String()], LocalUser)
	}
	return LocalUser
}
