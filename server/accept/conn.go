package accept

import (
	"crypto/x509"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// silence is how long a connection from an unknown address may take to send its first
	// byte.
	silence = time.Second
	// secondLook is how long the process then waits before it checks again. If the process
	// was paused, the byte may have arrived, but has not been read yet.
	secondLook = 100 * time.Millisecond
)

// Conn is a connection of a Listener.
type Conn struct {
	net.Conn
	port   *Listener
	source string
	// caller is the identity that was proven on the connection. The port's mutex guards
	// it.
	caller string
	// chain are the certificates that prove it.
	chain []*x509.Certificate

	// silence starts the timer for the first byte. It starts when the server first reads:
	// while many handshakes are pending, the first bytes may already wait here.
	silence func() *time.Timer
	// heard means that no timer is needed any more.
	heard atomic.Bool
}

// Read also records that the peer has sent something.
func (c *Conn) Read(b []byte) (int, error) {
	if c.heard.Load() {
		return c.Conn.Read(b)
	}
	timer := c.silence()
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.heard.Store(true)
		timer.Stop()
	}
	return n, err
}

// silent closes a connection if the peer has sent nothing.
func (c *Conn) silent() {
	time.AfterFunc(secondLook, func() {
		if !c.heard.Load() {
			_ = c.Close() // an error changes nothing
		}
	})
}

// Close closes the connection and no longer counts it.
func (c *Conn) Close() error {
	c.port.mu.Lock()
	c.port.leave(c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}

// leave removes a connection from all counts.
func (l *Listener) leave(c *Conn) {
	l.bySource.leave(c.source, c)
	l.unknown.leave("", c)
	l.byCaller.leave(c.caller, c)
}

// places are the open connections of each key, oldest first.
type places struct {
	most int
	open map[string][]*Conn
}

func newPlaces(most int) places { return places{most: most, open: map[string][]*Conn{}} }

// take adds a connection, and returns the one that must be closed to make room for it,
// or nil.
func (p *places) take(whose string, c *Conn) (excess *Conn) {
	taken := p.open[whose]
	if len(taken) >= p.most {
		excess = taken[0]
		taken = slices.Delete(taken, 0, 1)
	}
	p.open[whose] = append(taken, c)
	return excess
}

// leave removes a connection if it is there.
func (p *places) leave(whose string, c *Conn) {
	taken := p.open[whose]
	i := slices.Index(taken, c)
	switch {
	case i < 0:
	case len(taken) == 1:
		delete(p.open, whose)
	default:
		p.open[whose] = slices.Delete(taken, i, i+1)
	}
}
