package rpc

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	peerv1 "roster/proto/roster/peer/v1"

	"roster/client"
	"roster/server/raftnode"
)

// Peers keeps one connection to each other member's API address.
type Peers struct {
	tls *tls.Config // nil: no encryption, loopback only
	// Dial replaces TCP in tests. It must be set before the first call of Client.
	Dial func(ctx context.Context, address string) (net.Conn, error)

	mu      sync.Mutex
	closed  bool
	clients map[string]*batchingClient // by address
	// old are connections that get no new calls, and the timers that close them.
	old map[*grpc.ClientConn]*time.Timer
}

// NewPeers returns a Peers that connects with tls, or without encryption if tls is
// nil.
func NewPeers(tls *tls.Config) *Peers {
	return &Peers{tls: tls, clients: map[string]*batchingClient{}, old: map[*grpc.ClientConn]*time.Timer{}}
}

// Client returns the client of the member at an address. It does not wait until the
// connection is ready.
func (p *Peers) Client(address string) (peerv1.PeerServiceClient, error) { return p.connect(address) }

func (p *Peers) connect(address string) (*batchingClient, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, raftnode.ErrStopping
	}
	if c := p.clients[address]; c != nil {
		return c, nil
	}
	creds := insecure.NewCredentials()
	if p.tls != nil {
		creds = credentials.NewTLS(p.tls)
	}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(creds),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second, PermitWithoutStream: true}),
		// Keep the backoff short, to reach a restarted member within an election timeout.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 2 * time.Second,
		}),
		grpc.WithNoProxy(),
		grpc.WithStatsHandler(client.Sent{}),
		grpc.WithChainUnaryInterceptor(p.replaceIfSilent(address), client.EndSilentCall),
		grpc.WithStreamInterceptor(client.EndSilentStream),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64 << 20)),
	}
	if p.Dial != nil {
		options = append(options, grpc.WithContextDialer(p.Dial))
	}
	c, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		return nil, fmt.Errorf("dial member at %s: %w", address, err)
	}
	p.clients[address] = &batchingClient{PeerServiceClient: peerv1.NewPeerServiceClient(c), conn: c}
	return p.clients[address], nil
}

// replaceIfSilent returns an interceptor that replaces the connection to an address, if it looks open
// but a call got no answer. It may be half-open, and gRPC's keepalive needs 15 s to notice that.
func (p *Peers) replaceIfSilent(address string) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, args, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		err := invoke(ctx, method, args, reply, conn, options...)
		gotNoAnswer := status.Code(err) == codes.Unavailable && client.Reason(err) == ""
		if !gotNoAnswer || conn.GetState() != connectivity.Ready {
			return err
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if c := p.clients[address]; c != nil && c.conn == conn {
			p.retire(address)
		}
		return err
	}
}

// endOld is how long calls in progress may still use a connection that was replaced.
const endOld = 30 * time.Second

// Renew makes later calls use new connections, after this member's certificate was
// renewed.
func (p *Peers) Renew() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for address := range p.clients {
		p.retire(address)
	}
}

// retire makes later calls to an address use a new connection. The caller holds mu.
func (p *Peers) retire(address string) {
	conn := p.clients[address].conn
	p.old[conn] = time.AfterFunc(endOld, func() { p.end(conn) })
	delete(p.clients, address)
}

func (p *Peers) end(c *grpc.ClientConn) {
	p.mu.Lock()
	delete(p.old, c)
	p.mu.Unlock()
	_ = c.Close() // the only error is that it is closed already
}

// Close closes every connection. After that, Client returns an error.
func (p *Peers) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.clients {
		_ = c.conn.Close() // the only error is that it is closed already
	}
	for c, end := range p.old {
		end.Stop()
		_ = c.Close() // as above
	}
	p.clients, p.old, p.closed = nil, nil, true
}
