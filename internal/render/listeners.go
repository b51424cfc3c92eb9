package render

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
)

// ports has the listeners by their ports.
type ports map[uint16]*Listener

// add gives a port to a backend, and reports whether that was possible. Port 0 is not a listener.
func (all ports) add(b *Backend, port uint16, o Options) bool {
	switch l := all[port]; {
	case port == 0:
	case l == nil:
		all[port] = &Listener{Port: port, Backend: b, EndsTLS: b.HTTP && o.HTTPSCert != ""}
	case !b.HTTP || !l.Backend.HTTP || slices.ContainsFunc(l.backends(), func(has *Backend) bool { return has.Service == b.Service }):
		return false
	case b.Service == service.Exchange:
		l.Exchange = b
	case l.Backend.Service == service.Exchange:
		l.Backend, l.Exchange = b, l.Backend
	default:
		l.share(b)
	}
	return true
}

// addNamedPorts gives backends the operator's ports, and returns the other backends, the main ones
// first. A port follows an alias, so that it stays when another store appears.
func (c *Config) addNamedPorts(byPort ports, o Options) (rest []*Backend, _ error) {
	unused := maps.Clone(o.Ports)
	var exchange, others []*Backend
	for _, b := range c.Backends {
		names := b.names()
		switch i := slices.IndexFunc(names, func(name string) bool { _, named := unused[name]; return named }); {
		case i < 0 && b.main && b.Service == service.Exchange: // it must not take the port that JMAP has had
			exchange = append(exchange, b)
		case i < 0 && b.main:
			rest = append(rest, b)
		case i < 0:
			others = append(others, b)
		case byPort.add(b, o.Ports[names[i]], o):
			delete(unused, names[i])
		default:
			port := o.Ports[names[i]]
			return nil, fmt.Errorf("%s and %s cannot share port %d\n  fix: give one of them another --port", byPort[port].Backend.Name, b.Name, port)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		c.note(NoSuchBackend, "--port names %s, which is not a backend now; the backends are: %s", name, strings.Join(c.names(), ", "))
	}
	return slices.Concat(rest, exchange, others), nil
}

// addUsualPort gives a backend its usual port, or else another one.
func (c *Config) addUsualPort(byPort ports, b *Backend, o Options) {
	if b.HTTP && o.HTTPSCert == "" {
		c.note(PlainHTTP, "web clients would send their passwords without TLS; fix: add --https-cert FILE")
	}
	has := fmt.Sprint("port ", b.usualPort)
	if !byPort.add(b, b.usualPort, o) {
		has = c.guessPort(byPort, b, o)
	}
	if b.differentPorts != nil {
		c.note(DifferentPorts, "the nodes of %s have different ports (%s), and the balancer has %s for it; "+
			"fix: choose with --port %[1]s=PORT, or give all nodes the same port", b.Name, b.differentPorts, has)
	}
}

// guessPort gives another port to a backend whose usual one is taken. It returns the result in words.
func (c *Config) guessPort(byPort ports, b *Backend, o Options) (has string) {
	has = "no port"
	if port := b.usualPort; !o.noGuess {
		for !byPort.add(b, port, o) {
			port = max(1024, port+10000) // it wraps around at 65536
		}
		has = fmt.Sprint("port ", port)
	}
	c.note(GuessedPort, "%s has %s, since %s has port %d; fix: choose with --port %[1]s=PORT", b.Name, has, byPort[b.usualPort].Backend.Name, b.usualPort)
	return has
}

// addListeners gives each backend a port. The operator's ports come first.
func (c *Config) addListeners(o Options) error {
	byPort := make(ports)
	rest, err := c.addNamedPorts(byPort, o)
	if err != nil {
		return err
	}
	jmapPort, named := o.Ports["jmap"]
	for _, b := range rest {
		// Its clients came through JMAP's port before the topology placed it.
		followsJMAP := named && b.main && b.HTTP && b.Service == service.Exchange
		if !followsJMAP || !byPort.add(b, jmapPort, o) {
			c.addUsualPort(byPort, b, o)
		}
	}
	c.Listeners = slices.SortedFunc(maps.Values(byPort), func(a, b *Listener) int { return cmp.Compare(a.Port, b.Port) })
	for _, l := range c.Listeners {
		l.Addresses = o.addresses(l.Port)
	}
	return nil
}

// addresses returns where the balancer listens at a port.
func (o Options) addresses(port uint16) []string {
	if len(o.Bind) == 0 {
		return []string{fmt.Sprintf("0.0.0.0:%d", port)}
	}
	return slice.Map(o.Bind, func(host string) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) })
}

// dropEmptyBackends removes the backends whose hosts have no address now. Their ports stay unused.
func (c *Config) dropEmptyBackends() {
	empty := func(b *Backend) bool { return b == nil || len(b.Servers) == 0 }
	for _, l := range c.Listeners {
		if empty(l.ByPath) {
			l.ByPath = nil
		}
		if empty(l.Exchange) {
			l.Exchange = nil
		}
		switch {
		case !empty(l.Backend):
		case l.ByPath != nil:
			l.Backend, l.ByPath = l.ByPath, nil
		default:
			l.Backend, l.Exchange = l.Exchange, nil
		}
	}
	c.Listeners = slices.DeleteFunc(c.Listeners, func(l *Listener) bool { return empty(l.Backend) })
	c.Backends = slices.DeleteFunc(c.Backends, empty)
}

func (c *Config) names() (all []string) {
	return slice.Map(c.Backends, func(b *Backend) string { return b.Name })
}

// share gives a port to both JMAP and WebDAV. JMAP gets the requests that have no path of WebDAV,
// unless WebDAV is at the root of its servers.
func (l *Listener) share(other *Backend) {
	jmap, webdav := l.Backend, other
	if jmap.Service != "jmap" {
		jmap, webdav = webdav, jmap
	}
	if len(webdav.Paths) == 0 && webdav.sharesDaemonWith(jmap) {
		webdav.Paths = []string{"/dav"} // as in Stalwart and Cyrus, the daemons that have both
	}
	if len(webdav.Paths) > 0 {
		webdav.Paths = append(webdav.Paths, "/.well-known/caldav", "/.well-known/carddav")
		l.Backend, l.ByPath = jmap, webdav
		return
	}
	jmap.Paths = slices.Compact(slices.Sorted(slices.Values(append(jmap.Paths, "/jmap", "/.well-known/jmap"))))
	l.Backend, l.ByPath = webdav, jmap
}

// sharesDaemonWith reports whether one daemon serves both backends on the first node of b.
func (b *Backend) sharesDaemonWith(other *Backend) bool {
	if len(b.Servers) == 0 {
		return false
	}
	node := b.Servers[0].Node
	return b.daemons[node] != "" && b.daemons[node] == other.daemons[node]
}
