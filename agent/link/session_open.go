package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	v1 "roster/proto/roster/v1"
)

// open opens a session with a member. Some hosts reach their members only through https_proxy. So an
// agent tries that proxy too, until it has once reached a member directly.
func (l *Link) open(ctx context.Context, address string) (*session, error) {
	s, err := l.openWith(ctx, address, grpc.WithNoProxy())
	if err == nil {
		l.reachedDirectly.Store(true)
		return s, nil
	}
	if l.reachedDirectly.Load() || status.Code(err) != codes.Unavailable || !hasProxy(address) {
		return nil, err
	}
	if s, failed := l.openWith(ctx, address); failed == nil {
		return s, nil
	}
	return nil, err
}

// hasProxy reports whether the environment names a proxy for an address.
func hasProxy(address string) bool {
	proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}}) // an invalid one is not a proxy
	return proxy != nil
}

func (l *Link) openWith(ctx context.Context, address string, options ...grpc.DialOption) (*session, error) {
	renewals := l.renewals.Load() // before the handshake
	conn, err := grpc.NewClient("passthrough:///"+address, append(l.dialOptions(), options...)...)
	if err != nil {
		return nil, fmt.Errorf("dial member %s: %w", address, err)
	}
	streamCtx, cancel := context.WithCancel(ctx)
	s := &session{link: l, address: address, conn: conn, cancel: cancel, renewals: renewals, acked: make(chan *v1.HeartbeatAck, 1)}
	timer := time.AfterFunc(openTimeout, cancel)
	err = s.handshake(streamCtx)
	timedOut := !timer.Stop()
	switch {
	case err == nil:
		return s, nil
	case timedOut && conn.GetState() == connectivity.Ready:
		err = status.Errorf(codes.Unavailable, "connected, but no answer within %s: the member may be overloaded", openTimeout)
	case timedOut:
		err = status.Errorf(codes.Unavailable, "cannot connect within %s: a firewall may block this port, or the member's host is down", openTimeout)
	}
	s.close()
	return nil, &memberError{"member " + address, client.DiagnoseDial(ctx, address, !l.cfg.TLS.IsZero(), err, l.cfg.Dial)}
}

// handshake opens the stream, sends Hello and waits for the Welcome.
func (s *session) handshake(ctx context.Context) (err error) {
	l := s.link
	cluster := l.membership.clusterID()
	if cluster != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "roster-cluster-id", cluster)
	}
	if s.stream, err = v1.NewAgentServiceClient(s.conn).Session(ctx); err != nil {
		return err
	}
	held := l.held.version()
	s.claims = l.claimsNow()
	hello := &v1.Hello{
		ClusterId:  cluster,
		Node:       l.cfg.Node,
		Instance:   l.instance,
		Claims:     s.claims,
		Epoch:      held.epoch,
		Generation: held.generation,
		Version:    l.cfg.Version,
		Process:    l.cfg.Process,
		BootId:     l.cfg.BootID,
		Trust:      l.trust(),
		Capability: l.cfg.Capability,
	}
	// A failed Send returns only io.EOF. Recv returns the reason.
	_ = s.stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Hello{Hello: hello}})
	first, err := s.stream.Recv()
	if err != nil {
		return err
	}
	welcome := first.GetWelcome()
	if welcome == nil {
		return status.Error(codes.Internal, "it did not begin with a welcome")
	}
	if err := l.membership.welcome(welcome); err != nil {
		if errors.Is(err, ErrOtherCluster) {
			return err
		}
		l.log.Error("cannot save the cluster's id and members", "error", err)
	}
	l.cfg.Welcomed(welcome)
	if s.behind = held.after(lastOf(welcome.GetEpoch())); s.behind {
		l.log.Warn("this agent is ahead of the cluster: it keeps its current set",
			"held_epoch", held.epoch, "cluster_epoch", welcome.GetEpoch())
	}
	s.heartbeat = cmp.Or(max(l.cfg.Heartbeat, 0), max(welcome.GetHeartbeatInterval().AsDuration(), 0), defaultHeartbeat)
	return nil
}

func (l *Link) dialOptions() []grpc.DialOption {
	const window, buffer = 64 << 10, 4 << 10
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(l.credentials),
		// Static windows turn off bandwidth estimation, which costs a ping per
		// data frame.
		grpc.WithStaticStreamWindowSize(window),
		grpc.WithStaticConnWindowSize(window),
		grpc.WithReadBufferSize(buffer),
		grpc.WithWriteBufferSize(buffer),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithIdleTimeout(0),
		grpc.WithDisableServiceConfig(),
	}
	if l.cfg.Dial != nil {
		options = append(options, grpc.WithContextDialer(l.cfg.Dial))
	}
	return options
}

func (s *session) close() {
	s.cancel()
	_ = s.conn.Close()
}

// ClaimMode updates the change mode in a daemon's claims. If the mode is new, the agent
// opens a new session to send it. Members use the change mode to plan moves, and to
// limit how many nodes restart at once.
func (l *Link) ClaimMode(daemon string, mode v1.ChangeMode) {
	if l.held.setMode(daemon, mode) {
		l.noteNewClaims()
	}
}

// headerClaim has the arguments of ClaimHeader.
type headerClaim struct{ nowhere, everywhere bool }

// ClaimHeader says whether none of a daemon's endpoints take the PROXY header, or all. Otherwise the config holds.
func (l *Link) ClaimHeader(daemon string, nowhere, everywhere bool) {
	header := headerClaim{nowhere, everywhere}
	last, _ := l.headers.Swap(daemon, header)
	if was, _ := last.(headerClaim); was != header {
		l.noteNewClaims()
	}
}

// ClaimBalancerPort says that the agent answers balancers at an address that its config does not name.
func (l *Link) ClaimBalancerPort(address string) {
	l.balancerPort.Store(&address)
	l.noteNewClaims()
}

func (l *Link) noteNewClaims() {
	select {
	case l.claimsChanged <- struct{}{}:
	default:
	}
}

// claimsNow returns the claims with the current change modes, headers and port for balancers.
func (l *Link) claimsNow() *v1.NodeClaims {
	claims := proto.CloneOf(l.cfg.Claims)
	if address := l.balancerPort.Load(); address != nil {
		claims.BalancerAddress = *address
	}
	for _, c := range claims.GetServices() {
		c.ChangeMode = l.held.mode(c.GetDaemon())
		last, _ := l.headers.Load(c.GetDaemon())
		header, _ := last.(headerClaim)
		for _, e := range c.GetEndpoints() {
			switch {
			case header.nowhere:
				e.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED
			case header.everywhere:
				e.ProxyProtocol = cmp.Or(e.GetProxyProtocol(), v1.ProxyProtocol_PROXY_PROTOCOL_V2)
			}
		}
	}
	return claims
}
