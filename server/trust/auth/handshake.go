package auth

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"time"

	"google.golang.org/grpc/credentials"

	"roster/client/identity"
	"roster/server/trust/accept"
)

// Credentials returns the TLS credentials of the API port. They log every refused
// caller, since the caller itself gets only a TLS alert.
//
// refused is called for each logged refusal, like Config.Refused. It may be nil.
func Credentials(config *tls.Config, log *slog.Logger, refused func(who identity.Identity, what, source string)) credentials.TransportCredentials {
	config = config.Clone()
	choose := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		// The type assertion is safe: ServerHandshake wraps every connection.
		if err := hello.Conn.(*slotConn).begin(hello); err != nil {
			return nil, err
		}
		return choose(hello)
	}
	return &loggingCredentials{credentials.NewTLS(config), log, &accept.LogLimiter{}, refused}
}

type loggingCredentials struct {
	credentials.TransportCredentials
	log *slog.Logger
	// denied limits how often the log reports denied connections of one address.
	denied  *accept.LogLimiter
	refused func(who identity.Identity, what, source string)
}

// ServerHandshake does the TLS handshake, and passes the caller's verified identity to
// accept.Proven.
func (w *loggingCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	slot := &slotConn{Conn: conn}
	secured, info, err := w.TransportCredentials.ServerHandshake(slot)
	slot.end()
	// Do not log io.EOF: TCP health checks connect and send nothing.
	if err != nil && !errors.Is(err, io.EOF) && w.denied.Allow(accept.Subject(conn.RemoteAddr(), err), time.Now()) {
		w.log.Warn("connection denied", "peer", conn.RemoteAddr().String(), "err", err)
		if w.refused != nil {
			w.refused(identity.Identity{}, "a connection", accept.Source(conn.RemoteAddr()))
		}
	}
	if info, ok := info.(credentials.TLSInfo); ok && err == nil {
		if who, err := identity.FromTLS(info.State); err == nil {
			accept.Proven(conn, who.URI(), info.State.PeerCertificates)
		} else {
			secured = limitAnonymous(secured)
		}
	}
	return secured, info, err
}

// Clone returns a copy that shares the log and its limit.
func (w *loggingCredentials) Clone() credentials.TransportCredentials {
	return &loggingCredentials{w.TransportCredentials.Clone(), w.log, w.denied, w.refused}
}

// These constants limit a connection without a client certificate. Such a caller may only
// send one small join request, but the server reads a request before Guard checks it.
const (
	anonymousBytes = 32 << 10
	anonymousTime  = time.Minute
)

var errAnonymousLimit = errors.New("a caller without a certificate has sent too much")

// anonymousConn is the connection of a caller without a certificate.
type anonymousConn struct {
	net.Conn
	left int // bytes that it may still send; only one goroutine reads
	end  *time.Timer
}

func limitAnonymous(conn net.Conn) *anonymousConn {
	return &anonymousConn{Conn: conn, left: anonymousBytes, end: time.AfterFunc(anonymousTime, func() { _ = conn.Close() })}
}

func (c *anonymousConn) Read(p []byte) (int, error) {
	if c.left <= 0 {
		return 0, errAnonymousLimit
	}
	n, err := c.Conn.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

func (c *anonymousConn) Close() error {
	c.end.Stop()
	return c.Conn.Close()
}
