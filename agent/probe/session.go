package probe

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"roster/agent/internal/host/ownconn"
	"roster/agent/internal/proxyheader"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

const (
	// goodbye is the timeout of the QUIT or LOGOUT command.
	goodbye = time.Second
	// maxLine limits the length of a server's line.
	maxLine = 16 << 10
	// maxLines limits the number of lines in an answer.
	maxLines = 1000
)

// Session is a connection to a server that has sent its greeting. It uses TLS
// if the endpoint says so.
type Session struct {
	prober   *Prober
	protocol protocol
	endpoint *v1.Endpoint
	raw      net.Conn
	conn     net.Conn // raw, or the TLS connection over it
	in       *bufio.Reader
	deadline time.Time
	stop     func() bool
	// greeting is the server's first answer.
	greeting []string
	tag      int
}

// dial connects, and sends the PROXY header if the endpoint needs one.
func (p *Prober) dial(ctx context.Context, e *v1.Endpoint) (*Session, error) {
	dial := p.Dial
	if dial == nil {
		dial = (&net.Dialer{LocalAddr: p.source(e)}).DialContext
	}
	raw, err := dial(ctx, "tcp", address(e))
	if err != nil {
		return nil, err
	}
	ownconn.Note(raw)
	s := &Session{prober: p, protocol: protocols[e.GetService()], endpoint: e, raw: raw, conn: raw, in: bufio.NewReaderSize(raw, maxLine)}
	s.endWith(ctx)
	if err := proxyheader.Write(raw, e.GetProxyProtocol()); err != nil {
		s.disconnect()
		return nil, err
	}
	return s, nil
}

// endWith ends all reads and writes when ctx ends.
func (s *Session) endWith(ctx context.Context) {
	s.deadline, _ = ctx.Deadline()
	_ = s.raw.SetDeadline(s.deadline)
	s.stop = context.AfterFunc(ctx, func() { _ = s.raw.SetDeadline(time.Unix(1, 0)) })
}

// handshake starts TLS.
func (s *Session) handshake() error {
	t := tls.Client(s.raw, s.prober.tlsConfig(s.endpoint))
	if err := t.Handshake(); err != nil {
		if isTimeout(err) || isClosed(err) {
			return err
		}
		return fmt.Errorf("TLS handshake: %w (%w)", ErrAnswer, err)
	}
	s.prober.report(s.endpoint, t.ConnectionState())
	s.conn, s.in = t, bufio.NewReaderSize(t, maxLine)
	return nil
}

// Encrypted reports whether TLS is on.
func (s *Session) Encrypted() bool { return s.conn != s.raw }

// peek waits for the server's first byte, but not longer than wait.
func (s *Session) peek(ctx context.Context, wait time.Duration) (byte, error) {
	_ = s.raw.SetReadDeadline(time.Now().Add(wait))
	if ctx.Err() != nil { // the line above may have overwritten the deadline set on cancellation
		return 0, context.Cause(ctx)
	}
	b, err := s.in.Peek(1)
	_ = s.raw.SetReadDeadline(s.deadline)
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	if err != nil {
		return 0, err
	}
	return b[0], nil
}

func (s *Session) line() (string, error) {
	raw, err := s.in.ReadSlice('\n')
	if err != nil {
		if errors.Is(err, bufio.ErrBufferFull) {
			return "", fmt.Errorf("%w: a line without end", ErrAnswer)
		}
		return "", err
	}
	return strings.TrimRight(string(raw), "\r\n"), nil
}

func (s *Session) writeLine(line string) error {
	_, err := io.WriteString(s.conn, line+"\r\n")
	return err
}

func (s *Session) disconnect() {
	s.stop()
	_ = s.raw.Close() // closing the TLS layer could wait for the server
}

func isTimeout(err error) bool {
	var n net.Error
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) ||
		errors.As(err, &n) && n.Timeout()
}

// isClosed reports whether the server closed the connection.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNABORTED)
}

func unexpected(got string) error {
	const most = 120
	if len(got) > most {
		got = got[:most] + "…"
	}
	return fmt.Errorf("%w: %q", ErrAnswer, got)
}

// classify wraps err in one of this package's errors. It removes addresses,
// because a random client port would make each error look new.
func classify(err error) error {
	if errors.Is(err, ErrAnswer) || errors.Is(err, ErrTimeout) || errors.Is(err, ErrUnknown) {
		return err
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = fmt.Errorf("%s: %w", op.Op, op.Err)
	}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("%w (%w)", ErrRefused, err)
	case isTimeout(err):
		return fmt.Errorf("%w (%w)", ErrTimeout, err)
	case isClosed(err):
		return fmt.Errorf("%w (%w)", ErrClosed, err)
	}
	return err
}

func address(e *v1.Endpoint) string { return hostport.Join(e.GetHost(), e.GetPort()) }
