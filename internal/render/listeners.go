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
	v1 "roster/proto/roster/v1"
)

// lowestGuess is the lowest port that a backend can get by a guess.
const lowestGuess = 1024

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

// namesInFlags returns the names by which --port can mean a backend. A name such as that of the service can pass
// to another store. So a flag that has not changed means the store that it meant in the last file. lost is
// the port of a flag that would mean the backend otherwise, or 0.
func (b *Backend) namesInFlags(holders []holder, o Options) (names []string, lost uint16) {
	names = append([]string{b.storeName}, b.names()...)
	for _, h := range holders {
		switch {
		case h.lane != b.lane || h.flag == "" || o.Ports[h.flag] != h.port:
		case h.has(b):
			names = append(names, h.flag)
		case slices.Contains(names, h.flag) && h.flag != b.storeName:
			names, lost = slices.DeleteFunc(names, func(name string) bool { return name == h.flag }), h.port
		}
	}
	return names, lost
}

// addNamedPorts gives backends the operator's ports, and returns the other backends, the main ones
// first. A port follows an alias, so that it stays when another store appears.
func (c *Config) addNamedPorts(byPort ports, holders []holder, o Options) (rest []*Backend, _ error) {
	unused := maps.Clone(o.Ports)
	isUnused := func(name string) bool { _, named := unused[name]; return named && name != "" }
	var exchange, others []*Backend
	for _, b := range c.Backends {
		names, _ := b.namesInFlags(holders, o)
		switch i := slices.IndexFunc(names, isUnused); {
		case i < 0 && b.main && b.Service == service.Exchange: // it must not take the port that JMAP has had
			exchange = append(exchange, b)
		case i < 0 && b.main:
			rest = append(rest, b)
		case i < 0:
			others = append(others, b)
		case byPort.add(b, o.Ports[names[i]], o):
			b.flag = names[i]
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

// isContested reports whether a backend could only get its usual port by a guess, or from another store.
func (c *Config) isContested(b *Backend, holders []holder, o Options) bool {
	if _, lost := b.namesInFlags(holders, o); lost != 0 {
		return true
	}
	i := slices.IndexFunc(holders, func(h holder) bool { return h.lane == b.lane && h.port == b.usualPort })
	if i < 0 { // with --https-cert, the store of port 80 moves to port 443
		i = slices.IndexFunc(holders, func(h holder) bool { return h.lane == b.lane && b.HTTP && h.port == service.Of(b.Service).Port })
	}
	if i >= 0 {
		return !holders[i].has(b)
	}
	return slices.ContainsFunc(c.Backends, func(other *Backend) bool {
		return other.lane == b.lane && other.usualPort == b.usualPort && !slices.Equal(other.stores, b.stores)
	})
}

// addUsualPort gives a backend its usual port, or else the one that 0.5.0 has guessed for it. It reports whether it did.
func (c *Config) addUsualPort(byPort ports, b *Backend, holders []holder, o Options) bool {
	if b.usualPort == 0 || !c.isContested(b, holders, o) && byPort.add(b, b.usualPort, o) {
		return true
	}
	return slices.ContainsFunc(holders, func(h holder) bool {
		return h.has(b) && h.flag == "" && h.port >= lowestGuess && byPort.add(b, h.port, o)
	})
}

// guessPort is for a template, which may use no port at all. It gives a backend any free port.
func (c *Config) guessPort(byPort ports, b *Backend, o Options) {
	if b.usualPort != 0 && c.isContested(b, nil, o) {
		c.guessed = append(c.guessed, b.flagFor(b.usualPort))
	}
	for port := b.usualPort; !byPort.add(b, port, o); {
		port = max(lowestGuess, port+10000) // it wraps around at 65536
	}
}

// noteMissingPorts explains why some backends have no port. It is a refusal if no store of the service has one.
func (c *Config) noteMissingPorts(missing []*Backend, holders []holder, o Options) {
	var refused []*Backend
	var flags []string
	for _, b := range missing {
		isServed := slices.ContainsFunc(c.Backends, func(other *Backend) bool { return other.lane == b.lane && c.hasPort(other) })
		if isServed || !c.isContested(b, holders, o) {
			c.note(NoPort, "%s has no port, since its usual one is for another store or service; fix: choose with --port %[1]s=PORT", b.Name)
			continue
		}
		if !slices.ContainsFunc(refused, func(other *Backend) bool { return other.lane == b.lane }) {
			_, lost := b.namesInFlags(holders, o)
			flags = append(flags, b.flagFor(cmp.Or(lost, b.usualPort)))
		}
		refused = append(refused, b)
	}
	for _, b := range refused {
		c.addRisk(b, finding{hazard: hazard{v1.RiskKind_RISK_KIND_WHICH_STORE, oneLine(strings.Join(flags, " "))}, leftOut: true})
	}
}

// addListeners gives each backend a port. The operator's ports come first.
func (c *Config) addListeners(holders []holder, o Options, can abilities) error {
	byPort := make(ports)
	rest, err := c.addNamedPorts(byPort, holders, o)
	if err != nil {
		return err
	}
	var missing []*Backend
	for _, b := range rest {
		jmapPort, named := o.Ports["jmap"]
		if named && b.HTTP && b.Service == service.Exchange { // its clients came through JMAP's port before the topology placed it
			b.usualPort = jmapPort
		}
		switch {
		case can.own:
			c.guessPort(byPort, b, o)
		case c.isNeedless(b, o):
		case !c.addUsualPort(byPort, b, holders, o):
			missing = append(missing, b)
		}
	}
	c.Listeners = slices.SortedFunc(maps.Values(byPort), func(a, b *Listener) int { return cmp.Compare(a.Port, b.Port) })
	for _, l := range c.Listeners {
		l.Addresses = o.addresses(l.Port, !can.own && l.mayGetIPv6(o.last))
	}
	c.noteMissingPorts(missing, holders, o)
	c.noteDifferentPorts(rest)
	c.noteHolders(holders)
	return nil
}

// isNeedless reports whether a backend would open a new port for passwords in clear, beside one with TLS.
func (c *Config) isNeedless(b *Backend, o Options) bool {
	hasTLS := slices.ContainsFunc(c.Backends, func(other *Backend) bool {
		return other.lane == b.lane+tlsSuffix && slices.Equal(other.stores, b.stores)
	})
	return b.HTTP && o.HTTPSCert == "" && len(b.Servers) == 0 && hasTLS
}

func (c *Config) noteDifferentPorts(backends []*Backend) {
	for _, b := range backends {
		if b.differentPorts == nil {
			continue
		}
		has := "no port"
		if l := c.listenerOf(b); l != nil {
			has = fmt.Sprint("port ", l.Port)
		}
		c.note(DifferentPorts, "the nodes of %s have different ports (%s), and the balancer has %s for it; "+
			"fix: choose with --port %[1]s=PORT, or give all nodes the same port", b.Name, b.differentPorts, has)
	}
}

// listenerOf returns the listener that leads to a backend, or nil.
func (c *Config) listenerOf(b *Backend) *Listener {
	for _, l := range c.Listeners {
		if l.Backend == b || l.ByPath == b || l.Exchange == b {
			return l
		}
	}
	return nil
}

func (c *Config) hasPort(b *Backend) bool { return c.listenerOf(b) != nil }

// mayGetIPv6 reports whether a listener is safe, or had IPv6 already. An unsafe one gets no further clients.
func (l *Listener) mayGetIPv6(last lastFile) bool {
	keepsRisk := func(b *Backend) bool {
		return slices.ContainsFunc(b.findings, func(f finding) bool { return !f.leftOut })
	}
	hadIPv6 := slices.ContainsFunc(last.routes, func(r *lastRoute) bool { return r.port == l.Port && r.hasIPv6 })
	return hadIPv6 || !slices.ContainsFunc(l.backends(), keepsRisk)
}

// addresses returns where the balancer listens at a port.
func (o Options) addresses(port uint16, withIPv6 bool) []string {
	hosts := o.Bind
	if len(hosts) == 0 {
		hosts = []string{"0.0.0.0"}
		if withIPv6 && o.Host.HasIPv6 {
			hosts = append(hosts, "::")
		}
	}
	return slice.Map(hosts, func(host string) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) })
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
