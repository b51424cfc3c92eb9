package client

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// What can be wrong with the way in which a member was dialled. Further attempts do not
// fix it.
var (
	// ErrAsksForCertificate means that the call came without TLS, but the member uses it.
	ErrAsksForCertificate = errors.New("the member asks for a certificate")
	// ErrWithoutCertificates means that the call came with TLS, but the member does not
	// use it.
	ErrWithoutCertificates = errors.New("the member runs without certificates")
	// ErrRaftPort means that the port is only for connections between members.
	ErrRaftPort = errors.New("that is a member's raft port")
)

// DialError means that a member was dialled in a way in which it accepts no calls.
type DialError struct {
	// Fault is one of the errors above.
	Fault error
	// Err is the error of the connection.
	Err error
}

// Error returns the fault, and how to fix it on a command line.
func (e *DialError) Error() string {
	switch {
	case errors.Is(e.Fault, ErrAsksForCertificate):
		return e.Fault.Error() + ": name yours with --ca, --cert, --key"
	case errors.Is(e.Fault, ErrWithoutCertificates):
		return e.Fault.Error() + ": leave out --ca, --cert and --key"
	}
	return e.Fault.Error() + ": use its API address"
}

// Unwrap returns the fault and the connection's error for errors.Is.
func (e *DialError) Unwrap() []error { return []error{e.Fault, e.Err} }

// GRPCStatus returns UNAVAILABLE, since nothing was sent, and another member may accept
// the call.
func (e *DialError) GRPCStatus() *status.Status { return status.New(codes.Unavailable, e.Error()) }

// probeWithin bounds the test of a port that closed the connection.
const probeWithin = time.Second

// DiagnoseDial returns a *DialError if a member was dialled in the wrong way, and
// otherwise err itself. secure means that it was dialled with TLS. If the text of err
// is not clear, DiagnoseDial tests the port with a TLS handshake that shows no
// certificate. dial opens the connection for this test. If it is nil, TCP is used.
func DiagnoseDial(ctx context.Context, address string, secure bool, err error, dial func(context.Context, string) (net.Conn, error)) error {
	if status.Code(err) != codes.Unavailable {
		return err
	}
	text := err.Error()
	switch {
	case secure && strings.Contains(text, "missing selected ALPN property"):
		return &DialError{ErrRaftPort, err}
	case secure && strings.Contains(text, "first record does not look like a TLS handshake"):
		return &DialError{ErrWithoutCertificates, err}
	case !secure && hungUp(text):
		if fault := probeTLS(ctx, address, dial); fault != nil {
			return &DialError{fault, err}
		}
	}
	return err
}

// hungUp reports whether a port accepted the connection, and closed it before it sent
// anything. The text of the error depends on which side was faster.
func hungUp(text string) bool {
	return strings.Contains(text, "error reading server preface") || strings.Contains(text, "broken pipe") ||
		strings.Contains(text, "connection reset by peer")
}

// probeTLS tests a port with a TLS handshake. It returns what is wrong, or nil if the port
// does not answer in TLS.
func probeTLS(ctx context.Context, address string, dial func(context.Context, string) (net.Conn, error)) error {
	ctx, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}
	}
	raw, err := dial(ctx, address)
	if err != nil {
		return nil // nothing was found out
	}
	defer func() { _ = raw.Close() }()
	conn := tls.Client(raw, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}) // nothing is sent and nothing believed
	switch err := conn.HandshakeContext(ctx); {
	case err == nil && conn.ConnectionState().NegotiatedProtocol == "h2":
		return ErrAsksForCertificate
	case err == nil:
		return ErrRaftPort
	case strings.Contains(err.Error(), "remote error: tls: "):
		// An alert is also an answer in TLS.
		return ErrAsksForCertificate
	}
	return nil
}

// misdialled reports whether err means that a member was dialled in the wrong way.
func misdialled(err error) bool {
	var d *DialError
	return errors.As(err, &d)
}
