// Package wire simulates a network in memory, for tests in virtual time. Real sockets
// would stop the virtual clock. The package owns hosts, their listeners, the
// connections, and cuts between hosts. A cut does not close connections: data that was
// sent arrives after the cut is fixed, as with a failed switch. The package must not
// know what the hosts send.
//
// Everything is safe for concurrent use. One mutex guards all state. Code that holds it
// blocks only on a condition variable of that mutex.
package wire

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"syscall"
)

// Net is a network.
type Net struct {
	mu        sync.Mutex
	hosts     map[string]net.IP      // by name
	names     map[string]string      // by IP
	listeners map[string][]*listener // several if they share an address
	cuts      map[[2]string]bool
	// pipes is not a map, since the order of pointers in a map would differ between two runs.
	pipes []*pipe
	// fixed is closed and replaced when a cut is fixed.
	fixed chan struct{}
	port  int
}

// New returns a network without hosts.
func New() *Net {
	return &Net{
		hosts: map[string]net.IP{}, names: map[string]string{}, listeners: map[string][]*listener{},
		cuts: map[[2]string]bool{}, fixed: make(chan struct{}), port: 20000,
	}
}

// Host is one host with its own IP address.
type Host struct {
	net  *Net
	name string
	ip   net.IP
}

// Host adds a host with a loopback address.
func (n *Net) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.add(name, net.IPv4(127, 1, byte(len(n.hosts)/250), byte(len(n.hosts)%250+1)))
}

// HostAt adds a host with this address. Programs that treat loopback addresses in a
// special way need it.
func (n *Net) HostAt(name string, ip net.IP) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.add(name, ip)
}

func (n *Net) add(name string, ip net.IP) *Host {
	n.hosts[name], n.names[ip.String()] = ip, name
	return &Host{net: n, name: name, ip: ip}
}

// Address returns the host's address with a port.
func (h *Host) Address(port int) string { return fmt.Sprintf("%s:%d", h.ip, port) }

func pair(a, b string) [2]string {
	if a > b {
		a, b = b, a
	}
	return [2]string{a, b}
}

// Cut cuts the path between two hosts, or fixes it.
func (n *Net) Cut(a, b string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cuts[pair(a, b)] == cut {
		return
	}
	n.cuts[pair(a, b)] = cut
	for _, p := range n.pipes {
		if p.between == pair(a, b) {
			p.setCut(cut)
		}
	}
	if !cut {
		close(n.fixed)
		n.fixed = make(chan struct{})
	}
}

// IsCut reports whether the path between two hosts is cut.
func (n *Net) IsCut(a, b string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cuts[pair(a, b)]
}

// backlog is how many connections may wait to be accepted.
const backlog = 64

type listener struct {
	net     *Net
	key     string
	shared  bool
	address *net.TCPAddr
	accepts chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

// key returns a name for an address that is unique in the whole network, since each
// host has its own 127.0.0.1.
func (h *Host) key(address *net.TCPAddr) string {
	if isLocal(address.IP) {
		return h.name + " " + address.String()
	}
	return address.String()
}

func isLocal(ip net.IP) bool { return ip.Equal(net.IPv4(127, 0, 0, 1)) || ip.Equal(net.IPv6loopback) }

// Listen listens on an address of the host.
func (h *Host) Listen(address string) (net.Listener, error) { return h.listen(address, false) }

// ListenShared listens on an address that others may share, as with SO_REUSEPORT.
func (h *Host) ListenShared(address string) (net.Listener, error) { return h.listen(address, true) }

func (h *Host) listen(address string, shared bool) (net.Listener, error) {
	tcp, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, err
	}
	l := &listener{net: h.net, key: h.key(tcp), shared: shared, address: tcp, accepts: make(chan net.Conn, backlog), closed: make(chan struct{})}
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	others := h.net.listeners[l.key]
	if len(others) > 0 && !(shared && others[0].shared) {
		return nil, fmt.Errorf("listen on %s: %w", address, syscall.EADDRINUSE)
	}
	h.net.listeners[l.key] = append(others, l)
	return l, nil
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepts:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It also closes the connections that wait to be
// accepted.
func (l *listener) Close() error {
	l.once.Do(func() {
		l.net.mu.Lock()
		l.net.listeners[l.key] = slices.DeleteFunc(l.net.listeners[l.key], func(other *listener) bool { return other == l })
		close(l.closed)
		l.net.mu.Unlock()
		for {
			select {
			case c := <-l.accepts:
				_ = c.Close() // nobody has accepted it
			default:
				return
			}
		}
	})
	return nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.address }

// Dial connects the host to the listener at an address. If the path is cut, it waits
// until the path is fixed or the context ends.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	for {
		conn, fixed, err := h.try(address)
		if fixed == nil {
			return conn, err
		}
		select {
		case <-fixed:
		case <-ctx.Done():
			return nil, fmt.Errorf("dial %s: %w", address, ctx.Err())
		}
	}
}

// try dials once. If it returns a channel, the path is cut, at least until that channel
// is closed.
func (h *Host) try(address string) (net.Conn, <-chan struct{}, error) {
	n := h.net
	tcp, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return nil, nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	to := n.names[tcp.IP.String()]
	from := h.ip
	if isLocal(tcp.IP) {
		to, from = h.name, tcp.IP
	}
	between := pair(h.name, to)
	if n.cuts[between] {
		return nil, n.fixed, nil
	}
	listeners := n.listeners[h.key(tcp)]
	if len(listeners) == 0 {
		return nil, nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
	}
	n.port++
	l := listeners[n.port%len(listeners)]
	near, far := newPipe(n, between, &net.TCPAddr{IP: from, Port: n.port}, l.address)
	select {
	case l.accepts <- far:
	default:
		return nil, nil, fmt.Errorf("dial %s: too many wait: %w", address, syscall.ECONNREFUSED)
	}
	n.pipes = append(n.pipes, near.pipe)
	return near, nil, nil
}
