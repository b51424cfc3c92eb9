// Package accept limits the connections to a member's ports. One limit is for each
// source address, and applies until the caller has proven its identity. After that, a
// limit for each caller applies. A LogLimiter keeps refused callers from filling the log.
//
// A Listener always accepts new connections. If a source has too many, the Listener
// closes the oldest. So idle connections never block other callers. With one limit for all
// sources, a single client could keep the members from reaching each other.
//
// The package must not know what proves an identity: the port's server decides that, and
// calls Proven. Begin reading at Listener.Accept. Everything exported is safe for
// concurrent use.
package accept

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// perSource is how many unproven connections one address may have. Many agents may
	// connect to a member from one address at the same time.
	perSource = 512
	// unknownSources is how many unproven connections there may be from all unknown addresses
	// together. An address is known once a caller has proven its identity from it. Known
	// addresses, such as those of members, do not count here.
	unknownSources = 4096
	// perCaller is how many connections one certificate may hold.
	perCaller = 256
	// addresses is how many proven addresses are remembered.
	addresses = 1 << 16
)

// Listener is a net.Listener that limits the number of its connections.
type Listener struct {
	net.Listener
	log      *slog.Logger
	warnings LogLimiter

	mu       sync.Mutex
	bySource connLimit
	unknown  connLimit // under one key
	byCaller connLimit
	known    map[string]bool
}

// New returns a Listener that wraps port. log may be nil.
func New(port net.Listener, log *slog.Logger) *Listener {
	return &Listener{
		Listener: port, log: cmp.Or(log, slog.New(slog.DiscardHandler)), known: map[string]bool{},
		bySource: newConnLimit(perSource), unknown: newConnLimit(unknownSources), byCaller: newConnLimit(perCaller),
	}
}

// Accept returns the next connection. It is a *Conn.
func (l *Listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &Conn{Conn: raw, port: l, source: Source(raw.RemoteAddr())}
	c.firstByteTimer = sync.OnceValue(func() *time.Timer { return time.AfterFunc(firstByteTimeout, c.closeIfSilent) })
	l.mu.Lock()
	excess := l.bySource.add(c.source, c)
	// Skip firstByteTimeout for known addresses: a busy mail host may need more time to
	// begin its handshake. The server's longer handshake timeout still applies.
	c.timerDone.Store(l.known[c.source])
	if excess == nil && !l.known[c.source] {
		excess = l.unknown.add("", c)
	}
	l.mu.Unlock()
	l.evict(excess, "source", c.source)
	return c, nil
}

// evict closes a connection to make room for a newer one.
func (l *Listener) evict(c *Conn, kind, key string) {
	if c == nil {
		return
	}
	if l.warnings.Allow(kind+key, time.Now()) {
		l.log.Warn("too many connections: closing the oldest to accept new ones", "port", l.Addr().String(), kind, key)
	}
	_ = c.Close() // an error changes nothing
}

// Proven records the verified identity and certificates of a connection's peer. The
// connection then counts against the limit of its caller instead of its source. Proven
// ignores connections that do not come from a Listener, as in tests.
func Proven(conn net.Conn, caller string, chain []*x509.Certificate) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	c, ok := conn.(*Conn)
	if !ok {
		return
	}
	l := c.port
	l.mu.Lock()
	if c.caller == caller {
		l.mu.Unlock()
		return
	}
	l.remove(c)
	c.caller, c.chain = caller, chain
	excess := l.byCaller.add(caller, c)
	if len(l.known) >= addresses {
		clear(l.known)
	}
	l.known[c.source] = true
	l.mu.Unlock()
	l.evict(excess, "caller", caller)
}

// Recheck closes the connections whose certificates are no longer accepted.
func (l *Listener) Recheck(check func(chain []*x509.Certificate) error) {
	l.mu.Lock()
	open := slices.Concat(slices.Collect(maps.Values(l.byCaller.open))...)
	l.mu.Unlock()
	for _, c := range open {
		if len(c.chain) == 0 {
			continue
		}
		if err := check(c.chain); err != nil {
			l.log.Warn("connection closed: its certificate is no longer accepted", "port", l.Addr().String(), "caller", c.caller, "peer", c.RemoteAddr().String(), "err", err)
			_ = c.Close() // an error changes nothing
		}
	}
}

// Subject returns the key for rate-limiting log messages about err from address. The key
// omits the port numbers of a network error, which differ for each connection.
func Subject(address net.Addr, err error) string {
	if network, ok := errors.AsType[*net.OpError](err); ok {
		err = network.Err
	}
	return Source(address) + " " + err.Error()
}

// Source returns the key by which connections are counted. It is an IPv4 address, or
// the /64 network of an IPv6 address, since one host usually has a whole /64.
func Source(address net.Addr) string {
	port, err := netip.ParseAddrPort(address.String())
	if err != nil {
		return address.String()
	}
	ip := port.Addr().Unmap().WithZone("")
	if ip.Is6() {
		return netip.PrefixFrom(ip, 64).Masked().String()
	}
	return ip.String()
}
