package raftnode

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"

	"roster/proto/hostport"
	"roster/proto/pause"
	"roster/server/channel"
	"roster/server/trust/accept"
)

// handshakeWait bounds how long a peer may take to prove its identity. Package accept
// closes silent connections sooner.
const handshakeWait = 5 * time.Second

// stream is the Raft port. It accepts and dials connections, with mutual TLS if
// certificates are configured. Raft gets a connection only after the peer has proved
// that it is a member.
type stream struct {
	listener *accept.Listener
	// advertised is the address at which other members reach this port.
	advertised     string
	server, client *tls.Config
	verify         func(tls.ConnectionState) error
	greeter        greeter
	logger         *slog.Logger
	dialer         *net.Dialer

	// refused limits how often the log reports refused connections of one address.
	refused accept.LogLimiter

	accepted chan net.Conn
	// hungUp has one element if a connection from another member has ended.
	hungUp chan struct{}
	// closing is cancelled when the port closes. This ends handshakes and dials.
	closing context.Context
	close   context.CancelFunc
	loops   sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]destination
}

// greeter exchanges greetings on a new connection, and decides whether it may be used.
type greeter interface {
	sendGreeting(conn net.Conn, timeout time.Duration, word string) (peer greeting, err error)
	answerGreeting(conn net.Conn) (asked bool, err error)
}

func newStream(cfg Config, listener net.Listener, dialer *net.Dialer, greeter greeter) *stream {
	s := &stream{
		listener: accept.New(listener, cfg.Logger), advertised: cfg.Identity.RaftAddress, greeter: greeter,
		server: cfg.ServerTLS, client: cfg.ClientTLS, verify: cfg.VerifyPeer, logger: cfg.Logger, dialer: dialer,
		accepted: make(chan net.Conn), hungUp: make(chan struct{}, 1), conns: map[net.Conn]destination{},
	}
	s.closing, s.close = context.WithCancel(context.Background())
	return s
}

// listen opens the Raft port.
func listen(address string) (net.Listener, error) {
	listener, err := net.Listen("tcp", address)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("%w: %s: another process listens there: stop it, or give this member another raft address", ErrPortInUse, address)
	}
	if err != nil {
		return nil, fmt.Errorf("listen on raft address: %w", err)
	}
	return listener, nil
}

func (s *stream) acceptLoop() {
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			if s.closing.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			s.logger.Warn("accept on raft port", "error", err)
			pause.For(s.closing, 50*time.Millisecond) // perhaps the process has no free file descriptor
			continue
		}
		s.loops.Go(func() { s.admit(conn) })
	}
}

// admit authenticates an incoming connection, and then passes it to Accept.
func (s *stream) admit(conn net.Conn) {
	tracked := s.track(conn)
	proven, err := s.handshake(tracked, s.server, tls.Server)
	if err == nil {
		var asked bool
		if asked, err = s.greeter.answerGreeting(proven); asked && err == nil {
			_ = proven.Close() // the peer has its answer
			return
		}
	}
	if err != nil {
		if remote := conn.RemoteAddr(); s.refused.Allow(accept.Subject(remote, err), time.Now()) {
			s.logger.Warn("connection refused on raft port", "remote", remote.String(), "error", err)
		}
		_ = tracked.Close()
		return
	}
	accept.Proven(conn, accept.Source(conn.RemoteAddr()), chainOf(proven))
	tracked.ofMember = true
	select {
	case s.accepted <- proven:
	case <-s.closing.Done():
		_ = proven.Close()
	}
}

// handshake does the TLS handshake, and checks that the peer is a member.
func (s *stream) handshake(conn net.Conn, config *tls.Config, side func(net.Conn, *tls.Config) *tls.Conn) (net.Conn, error) {
	if config == nil {
		return conn, nil
	}
	ctx, cancel := context.WithTimeout(s.closing, handshakeWait)
	defer cancel()
	secure := side(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("handshake: %w", err)
	}
	if s.verify != nil {
		if err := s.verify(secure.ConnectionState()); err != nil {
			return nil, fmt.Errorf("peer is not accepted: %w", err)
		}
	}
	return secure, nil
}

// Accept returns the next connection from a member.
func (s *stream) Accept() (net.Conn, error) {
	select {
	case conn := <-s.accepted:
		return conn, nil
	case <-s.closing.Done():
		return nil, net.ErrClosed
	}
}

// identify returns which member answers at an address.
func (s *stream) identify(address string, timeout time.Duration, word string) (greeting, error) {
	conn, peer, err := s.connect(address, timeout, word)
	if err == nil {
		_ = conn.Close() // only the greeting was needed
	}
	return peer, err
}

// connect connects to another member, and returns which member answered.
func (s *stream) connect(address string, timeout time.Duration, word string) (_ net.Conn, peer greeting, err error) {
	if s.client == nil && !hostport.IsLoopback(address) {
		return nil, peer, fmt.Errorf("dial member at %s: %w", address, ErrNotLoopback)
	}
	ctx, cancel := context.WithTimeout(s.closing, timeout)
	defer cancel()
	conn, err := s.dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, peer, fmt.Errorf("dial member at %s: %w", address, err)
	}
	tracked := s.track(conn)
	proven, err := s.handshake(tracked, s.client, tls.Client)
	if err == nil {
		peer, err = s.greeter.sendGreeting(proven, min(timeout, handshakeWait), word)
	}
	if err != nil {
		_ = tracked.Close()
		return nil, peer, fmt.Errorf("dial member at %s: %w", address, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns[conn] = destination{address: address, made: time.Now(), chain: chainOf(proven)}
	return proven, peer, nil
}

// Addr returns the address that raft gives to the other members.
func (s *stream) Addr() net.Addr { return advertisedAddr(s.advertised) }

// Close closes the port and every connection, and waits until all handshakes have
// ended. Raft's transport would leave some connections open.
func (s *stream) Close() error {
	s.close()
	err := s.listener.Close()
	s.mu.Lock()
	for conn := range s.conns {
		_ = conn.Close()
	}
	s.mu.Unlock()
	s.loops.Wait()
	return err
}

// track stores a connection until it is closed.
func (s *stream) track(conn net.Conn) *trackedConn {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns[conn] = destination{}
	if s.closing.Err() != nil {
		_ = conn.Close()
	}
	return &trackedConn{Conn: conn, stream: s}
}

// destination describes a dialled connection. It is the zero value for accepted
// connections, and until the greeting is complete.
type destination struct {
	address string
	made    time.Time
	chain   []*x509.Certificate
}

type trackedConn struct {
	net.Conn
	stream *stream
	// ofMember is true for an accepted connection that raft uses.
	ofMember bool
}

func (c *trackedConn) Close() error {
	c.stream.mu.Lock()
	delete(c.stream.conns, c.Conn)
	c.stream.mu.Unlock()
	if c.ofMember {
		channel.Offer(c.stream.hungUp, struct{}{})
	}
	return c.Conn.Close()
}

// advertisedAddr is a host:port string that implements net.Addr.
type advertisedAddr string

func (advertisedAddr) Network() string  { return "tcp" }
func (a advertisedAddr) String() string { return string(a) }

// connections returns the open connections. Only dialled ones have a destination.
func (s *stream) connections() map[net.Conn]destination {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.conns)
}

// chainOf returns the peer's certificates, leaf first, or nil without TLS.
func chainOf(conn net.Conn) []*x509.Certificate {
	if secure, ok := conn.(*tls.Conn); ok {
		return secure.ConnectionState().PeerCertificates
	}
	return nil
}
