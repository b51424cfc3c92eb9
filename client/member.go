package client

import (
	"context"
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
)

// MaxMessage bounds a message in either direction. The records of ten thousand nodes
// need less.
const MaxMessage = 64 << 20

// connectWithin bounds one attempt to connect, including the handshake. If an address
// drops all packets, a call waits this long before it tries the next address.
const connectWithin = 3 * time.Second

// member is one address and its connection, opened by the first call.
type member struct {
	address string
	client  *Client

	mu   sync.Mutex
	conn *grpc.ClientConn
	// done means that the connection must not be opened again.
	done bool
}

// acquire returns the connection for one call.
func (m *member) acquire() (*grpc.ClientConn, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.done {
		return nil, ErrClosed
	}
	if m.conn == nil {
		conn, err := grpc.NewClient("passthrough:///"+m.address, m.client.dialOptions()...)
		if err != nil {
			return nil, err
		}
		m.conn = conn
	}
	return m.conn, nil
}

// connected reports whether a request can be sent to the member now.
func (m *member) connected() bool {
	conn, err := m.acquire()
	return err == nil && conn.GetState() == connectivity.Ready
}

func (m *member) close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.done = true
	if m.conn == nil {
		return nil
	}
	conn := m.conn
	m.conn = nil
	return conn.Close()
}

func (c *Client) dialOptions() []grpc.DialOption {
	creds := insecure.NewCredentials()
	if c.config.TLS != nil {
		creds = credentials.NewTLS(c.config.TLS)
	}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(creds),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: 10 * time.Second, Timeout: 5 * time.Second, PermitWithoutStream: true,
		}),
		// Keep the backoff short. Calls can use other members, and this one may be back at
		// any moment.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.5, MaxDelay: time.Second},
			MinConnectTimeout: connectWithin,
		}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxMessage), grpc.MaxCallSendMsgSize(MaxMessage)),
		grpc.WithStatsHandler(Sent{}),
		grpc.WithUnaryInterceptor(EndSilentCall),
		grpc.WithStreamInterceptor(EndSilentStream),
		grpc.WithDisableServiceConfig(),
		grpc.WithNoProxy(),
		// This package repeats calls itself, since it knows which writes are safe to
		// repeat.
		grpc.WithDisableRetry(),
	}
	if c.config.Dial != nil {
		options = append(options, grpc.WithContextDialer(c.config.Dial))
	}
	return options
}

// On returns a connection to the one member at an address. It tries no other member,
// and repeats no call. Closing the client closes the connection.
func (c *Client) On(address string) (grpc.ClientConnInterface, error) {
	if err := c.config.checkMember(address); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClosed
	}
	return c.memberAt(address), nil
}

// Invoke calls this member once.
func (m *member) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	_, err := m.client.invoke(m.client.outgoing(ctx), m, method, args, reply, opts)
	return err
}

// NewStream opens a stream on this member.
func (m *member) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	return m.client.open(m.client.outgoing(ctx), m, desc, method, opts)
}

// stream is a stream on one member. It also stores the cluster's time from the reply.
type stream struct {
	grpc.ClientStream
	client *Client
	member *member
	// answered means that a message has arrived.
	answered bool
}

func (c *Client) open(ctx context.Context, m *member, desc *grpc.StreamDesc, method string, opts []grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := m.acquire()
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	s := &stream{client: c, member: m}
	s.ClientStream, err = conn.NewStream(ctx, desc, method, opts...)
	if err != nil {
		return nil, DiagnoseDial(ctx, m.address, c.config.TLS != nil, err, nil)
	}
	return s, nil
}

// RecvMsg receives the next message.
func (s *stream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	switch {
	case unavailable(err), ended(err) && !s.answered:
		s.client.avoid(s.member)
	case err == nil && !s.answered:
		s.answered = true
		// A message has arrived, so the header has arrived too, and Header does not block.
		if header, err := s.Header(); err == nil {
			s.client.storeClusterTime(header)
			s.client.storeMembers(header)
		}
	}
	return err
}
