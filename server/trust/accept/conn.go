package accept

import (
	"crypto/x509"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// firstByteTimeout is how long a connection from an unknown address may take to send its first
	// byte.
	firstByteTimeout = time.Second
	// recheckDelay is an extra wait after firstByteTimeout. If this process was paused, the
	// first byte may have arrived, and Read needs a moment to see it.
	recheckDelay = 100 * time.Millisecond
)

// Conn is a connection of a Listener.
type Conn struct {
	net.Conn
	port   *Listener
	source string
	// caller is the peer's proven identity. It is guarded by port.mu.
	caller string
	// chain holds the certificates that prove the caller's identity.
	chain []*x509.Certificate

	// firstByteTimer starts the timer on its first call. Read calls it, not Accept: a busy
	// server may begin to read long after the peer's first bytes arrived.
	firstByteTimer func() *time.Timer
	// timerDone is true if the peer has sent data, or if its address is known.
	timerDone atomic.Bool
}

// Read implements net.Conn. It enforces firstByteTimeout.
func (c *Conn) Read(b []byte) (int, error) {
	if c.timerDone.Load() {
		return c.Conn.Read(b)
	}
	timer := c.firstByteTimer()
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.timerDone.Store(true)
		timer.Stop()
	}
	return n, err
}

// closeIfSilent closes a connection if the peer has sent nothing.
func (c *Conn) closeIfSilent() {
	time.AfterFunc(recheckDelay, func() {
		if !c.timerDone.Load() {
			_ = c.Close() // an error changes nothing
		}
	})
}

// Close closes the connection and no longer counts it.
func (c *Conn) Close() error {
	c.port.mu.Lock()
	c.port.remove(c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}

// remove removes a connection from all counts.
func (l *Listener) remove(c *Conn) {
	l.bySource.remove(c.source, c)
	l.unknown.remove("", c)
	l.byCaller.remove(c.caller, c)
}

// connLimit limits the number of open connections per key. Each list is oldest first.
type connLimit struct {
	most int
	open map[string][]*Conn
}

func newConnLimit(most int) connLimit { return connLimit{most: most, open: map[string][]*Conn{}} }

// add adds a connection, and returns the one that must be closed to make room for it,
// or nil.
func (p *connLimit) add(key string, c *Conn) (excess *Conn) {
	taken := p.open[key]
	if len(taken) >= p.most {
		excess = taken[0]
		taken = slices.Delete(taken, 0, 1)
	}
	p.open[key] = append(taken, c)
	return excess
}

func (p *connLimit) remove(key string, c *Conn) {
	p.open[key] = slices.DeleteFunc(p.open[key], func(other *Conn) bool { return other == c })
	if len(p.open[key]) == 0 {
		delete(p.open, key)
	}
}
