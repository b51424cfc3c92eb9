package render

import (
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// A balancer can take no clients although it can use all its servers: it has stopped, hangs, or has reached a limit.
// The kernel shows all that for any program, and without a connection that a mail server would log.

const (
	// closedAfter is how long a port may be closed, as in a restart.
	closedAfter = 2 * time.Second
	// stalledAfter is how long a client may wait until the balancer accepts its connection.
	stalledAfter = 3 * time.Second
	// mostPorts is the members' limit for one report.
	mostPorts = 256
)

// offeredPort is a port of the balancer.
type offeredPort struct {
	*v1.BalancerPort
	// bind is the address at which the balancer listens.
	bind string
}

// offeredPorts returns one entry for each backend of each listener.
func (c *Config) offeredPorts(o Options) (all []offeredPort) {
	bind := "0.0.0.0"
	if len(o.Bind) > 0 {
		bind = o.Bind[0]
	}
	host := c.hostForOthers(bind, o.Host)
	for _, l := range c.Listeners {
		for _, b := range l.backends() {
			isTLS := l.EndsTLS || b.kind == implicitTLS
			port := &v1.BalancerPort{Backend: b.from.GetName(), Service: b.Service, Host: host, Port: uint32(l.Port), ImplicitTls: isTLS}
			all = append(all, offeredPort{port, bind})
		}
	}
	return all[:min(len(all), mostPorts)]
}

// hostForOthers returns the address at which members and verifiers reach the balancer, or "". Without one of its own,
// that is the address by which it reaches the nodes. Another address of the host may move to a second balancer.
func (c *Config) hostForOthers(bind string, h Host) string {
	var remote string
	for _, b := range c.Backends {
		if i := slices.IndexFunc(b.Servers, func(s Server) bool { return hostport.Machine(s.Host) != "" }); i >= 0 {
			remote = b.Servers[i].Address
			break
		}
	}
	switch ip, _ := netip.ParseAddr(bind); { // the flag has been checked
	case ip.IsLoopback() && remote != "":
		return ""
	case !ip.IsUnspecified():
		return bind
	case remote == "":
		return "127.0.0.1"
	case h.Source == nil:
		return ""
	}
	return h.Source(remote)
}

// Listening is what the kernel says about one port.
type Listening struct {
	Listens bool
	// Waiting identifies the connections that the program has not accepted yet.
	Waiting []string
}

// Ports finds out whether the ports of a balancer take clients. It is for one goroutine.
type Ports struct {
	// closed and waiting say since when ports have been closed, and since when connections have waited.
	closed  map[uint32]time.Time
	waiting map[string]time.Time
}

// Observe takes one look at the ports of a file, and returns them with their states. It returns false while a port
// has only just closed.
func (p *Ports) Observe(file File, look func(host string, port uint32) Listening, now time.Time) (all []*v1.BalancerPort, settled bool) {
	next := Ports{closed: map[uint32]time.Time{}, waiting: map[string]time.Time{}}
	settled = true
	for _, offered := range file.ports {
		port, seen := proto.CloneOf(offered.BalancerPort), look(offered.bind, offered.GetPort())
		port.State = v1.PortState_PORT_STATE_OPEN
		if !seen.Listens {
			port.State = v1.PortState_PORT_STATE_CLOSED
			settled = carry(p.closed, next.closed, port.GetPort(), now) >= closedAfter && settled
		}
		for _, connection := range seen.Waiting {
			if carry(p.waiting, next.waiting, connection, now) >= stalledAfter {
				port.State = v1.PortState_PORT_STATE_STALLED
			}
		}
		all = append(all, port)
	}
	*p = next
	return all, settled
}

// carry copies the time at which something began into the next look, and returns how long it has lasted.
func carry[K comparable](last, next map[K]time.Time, key K, now time.Time) time.Duration {
	began, known := last[key]
	if !known {
		began = now
	}
	next[key] = began
	return now.Sub(began)
}
