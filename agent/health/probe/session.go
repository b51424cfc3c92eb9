package probe

import (
	"context"
	"fmt"
	"net"
	"time"

	"roster/agent/daemon/sockets"
	"roster/internal/mail/mailclient"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

const (
	// goodbye is the timeout of the QUIT or LOGOUT command.
	goodbye = time.Second
	// HelloName is the probe's name in SMTP and LMTP.
	HelloName = "probe.roster.invalid"
)

// Session is a connection to a server that has sent its greeting. It uses TLS
// if the endpoint says so.
type Session struct {
	prober   *Prober
	endpoint *v1.Endpoint
	conn     *mailclient.Conn
	deadline time.Time
	stop     func() bool
}

// dial connects, and sends the PROXY header if the endpoint needs one.
func (p *Prober) dial(ctx context.Context, e *v1.Endpoint) (*Session, error) {
	dial := p.Dial
	if dial == nil {
		dial = (&net.Dialer{LocalAddr: p.source(e)}).DialContext
	}
	noted := func(ctx context.Context, network, address string) (net.Conn, error) {
		raw, err := dial(ctx, network, address)
		if err == nil {
			sockets.NoteOwn(raw)
		}
		return raw, err
	}
	conn, err := mailclient.Dial(ctx, mailclient.Config{
		Service: e.GetService(), Address: address(e), Dial: noted, Hello: HelloName,
		Header: mailclient.Header{Version: e.GetProxyProtocol(), Local: true},
	})
	if err != nil {
		return nil, err
	}
	s := &Session{prober: p, endpoint: e, conn: conn}
	s.endWith(ctx)
	return s, nil
}

// endWith ends all reads and writes when ctx ends.
func (s *Session) endWith(ctx context.Context) {
	s.deadline, _ = ctx.Deadline()
	_ = s.conn.SetDeadline(s.deadline)
	s.stop = context.AfterFunc(ctx, func() { _ = s.conn.SetDeadline(time.Unix(1, 0)) })
}

// handshake starts TLS.
func (s *Session) handshake() error {
	state, err := s.conn.Handshake(s.prober.tlsConfig(s.endpoint))
	switch {
	case mailclient.IsTimeout(err) || isClosed(err):
		return err
	case err != nil:
		return fmt.Errorf("TLS handshake: %w (%w)", ErrAnswer, err)
	}
	s.prober.report(s.endpoint, state)
	return nil
}

// Encrypted reports whether TLS is on.
func (s *Session) Encrypted() bool { return s.conn.Encrypted() }

// peek waits for the server's first byte, but not longer than wait.
func (s *Session) peek(ctx context.Context, wait time.Duration) (byte, error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(wait))
	if ctx.Err() != nil { // the line above may have overwritten the deadline set on cancellation
		return 0, context.Cause(ctx)
	}
	b, err := s.conn.Reader().Peek(1)
	_ = s.conn.SetReadDeadline(s.deadline)
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	if err != nil {
		return 0, err
	}
	return b[0], nil
}

func (s *Session) disconnect() {
	s.stop()
	_ = s.conn.Close()
}

func address(e *v1.Endpoint) string { return hostport.Join(e.GetHost(), e.GetPort()) }
