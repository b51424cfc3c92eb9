// Package wire simulates a network in memory, for tests in virtual time. Real sockets
// would stop the virtual clock. The package owns hosts, their listeners, the
// connections, and the latency and cuts between hosts. A cut does not close connections: data that was
// sent arrives after the cut is fixed, as with a failed switch. The package must not
// know what the hosts send.
//
// Everything is safe for concurrent use. One mutex guards all state. Code that holds it
// blocks only on a condition variable of that mutex.
package wire

import (
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"
)

// firstPort is where the ports of clients begin.
const firstPort = 20000

// Net is a network.
type Net struct {
	mu        sync.Mutex
	hosts     map[string]net.IP      // by name
	names     map[string]string      // by IP
	listeners map[string][]*listener // several if they share an address
	// cuts and delays have a sender and a receiver as their key.
	cuts   map[[2]string]bool
	delays map[[2]string]time.Duration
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
		cuts: map[[2]string]bool{}, delays: map[[2]string]time.Duration{}, fixed: make(chan struct{}), port: firstPort,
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

// Delay sets the time that data needs between two hosts, for new connections.
func (n *Net) Delay(a, b string, latency time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delays[[2]string{a, b}] = latency
	n.delays[[2]string{b, a}] = latency
}

// Cut cuts the path between two hosts, or fixes it.
func (n *Net) Cut(a, b string, cut bool) {
	n.CutOneWay(a, b, cut)
	n.CutOneWay(b, a, cut)
}

// CutOneWay cuts or fixes one direction. Open connections still carry data in the other one, but
// neither host can open a new connection.
func (n *Net) CutOneWay(from, to string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	way := [2]string{from, to}
	if n.cuts[way] == cut {
		return
	}
	n.cuts[way] = cut
	for _, p := range n.pipes {
		p.setCut(way, cut)
	}
	if !cut {
		close(n.fixed)
		n.fixed = make(chan struct{})
	}
}

// Drops reports whether one direction between two hosts is cut.
func (n *Net) Drops(from, to string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cuts[[2]string{from, to}]
}

// IsCut reports whether any direction between two hosts is cut.
func (n *Net) IsCut(a, b string) bool { return n.Drops(a, b) || n.Drops(b, a) }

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
	out, back := [2]string{h.name, to}, [2]string{to, h.name}
	if n.cuts[out] || n.cuts[back] {
		return nil, n.fixed, nil
	}
	listeners := n.listeners[h.key(tcp)]
	if len(listeners) == 0 {
		return nil, nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
	}
	if n.port++; n.port > math.MaxUint16 { // hours of virtual time use all ports
		n.port = firstPort
	}
	l := listeners[n.port%len(listeners)]
	near, far := newPipe(n, &net.TCPAddr{IP: from, Port: n.port}, l.address)
	near.way, near.delay = back, n.delays[back]
	far.way, far.delay = out, n.delays[out]
	select {
	case l.accepts <- far:
	default:
		return nil, nil, fmt.Errorf("dial %s: too many wait: %w", address, syscall.ECONNREFUSED)
	}
	n.pipes = append(n.pipes, near.pipe)
	return near, nil, nil
}
