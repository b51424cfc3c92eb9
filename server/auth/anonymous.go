package auth

import (
	"errors"
	"net"
	"time"
)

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
