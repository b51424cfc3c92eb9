package render

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"roster/internal/traffic"
)

// ErrNoBackends means that no service has an endpoint that the balancer can use.
var ErrNoBackends = errors.New("no service has an endpoint that the balancer can use")

// Config is the data of a template. docs/reference/templates.md describes its fields.
type Config struct {
	Listeners []*Listener
	Backends  []*Backend
	HTTPSCert string
	Notes     []Note
}

// Listener is one port of the balancer.
type Listener struct {
	Port      uint16
	Addresses []string
	// EndsTLS is true if the balancer decrypts the connections.
	EndsTLS bool
	// Backend gets all clients, except requests for the Paths of ByPath.
	Backend, ByPath *Backend
}

// Backend has the endpoints of one service and store that take the same kind of connection.
type Backend struct {
	Name, Service string
	// HTTP is true if the balancer can read the requests. Long is true if sessions last long.
	HTTP, Long bool
	Paths      []string
	Servers    []Server

	// usualPort is 0 if the service is not for clients.
	usualPort uint16
	// daemons has the daemon of each node.
	daemons map[string]string
}

// abilities says what a balancer can do.
type abilities struct {
	// asksAgents is true if it uses the agents' port.
	asksAgents bool
	// anyHeader is true if it can send both versions of the PROXY header, and to single servers.
	anyHeader bool
	// own is true for an operator's template, which may be for another program.
	own bool
}

// usualPorts has the ports for plain connections or STARTTLS, and for implicit TLS. LMTP and
// outbound SMTP trust their clients, so they get a port only if the operator names one. So does
// inbound SMTP with implicit TLS, which no sender uses.
var usualPorts = map[string][2]uint16{
	"imap": {143, 993}, "pop3": {110, 995}, "submission": {587, 465}, "smtp-inbound": {25, 0}, "managesieve": {4190, 4190},
	"jmap": {80, 443}, "webdav": {80, 443}, "lmtp": {}, "smtp-outbound": {},
}

var shortSessions = []string{"submission", "smtp-inbound", "smtp-outbound", "lmtp", "webdav"}

func isWeb(service string) bool { return service == "jmap" || service == "webdav" }

func newConfig(in Input, o Options, can abilities) (*Config, error) {
	c := &Config{HTTPSCert: o.HTTPSCert}
	for _, from := range traffic.Backends(in.Cluster) {
		if !isName(from.Name) {
			c.note(BadText, "a backend of %s is left out, since its name has other characters than letters, digits and -_. ; fix: rename its store", from.Service)
			continue
		}
		c.addBackends(from, o, can)
	}
	if err := c.addListeners(o); err != nil {
		return nil, err
	}
	if can.own {
		c.Notes = slices.DeleteFunc(c.Notes, func(n Note) bool { return n.Kind == GuessedPort || n.Kind == PlainHTTP })
	} else {
		c.Backends = slices.DeleteFunc(c.Backends, func(b *Backend) bool {
			return !slices.ContainsFunc(c.Listeners, func(l *Listener) bool { return l.Backend == b || l.ByPath == b })
		})
	}
	if len(c.Backends) == 0 {
		fix := "apply a topology, and give the services `endpoints:` in the agents' configs"
		if len(c.Notes) > 0 {
			fix = c.Notes[0].Text
		}
		return nil, fmt.Errorf("%w\n  fix: %s", ErrNoBackends, fix)
	}
	c.noteServers(o, can)
	return c, nil
}

func (c *Config) note(kind NoteKind, format string, a ...any) {
	if n := (Note{kind, fmt.Sprintf(format, a...)}); !slices.Contains(c.Notes, n) {
		c.Notes = append(c.Notes, n)
	}
}

// addBackends adds one backend for plain connections and one for implicit TLS, if nodes have
// such endpoints. A balancer that ends TLS needs only one.
func (c *Config) addBackends(from traffic.Backend, o Options, can abilities) {
	web := isWeb(from.Service)
	for i, kind := range []endpointKind{plain, implicitTLS} {
		b := &Backend{Name: from.Name, Service: from.Service, HTTP: web && kind == plain, Long: !slices.Contains(shortSessions, from.Service)}
		usual, known := usualPorts[from.Service]
		b.usualPort = usual[i]
		switch {
		case web && o.HTTPSCert != "" && kind == plain:
			kind, b.usualPort = either, usual[1]
		case web && o.HTTPSCert != "":
			continue
		case kind == implicitTLS:
			b.Name += "-tls"
		}
		if c.addServers(b, from.Servers, kind, o.Region, can); len(b.Servers) == 0 {
			continue
		}
		if !known {
			b.usualPort = b.Servers[0].Port
		}
		c.Backends = append(c.Backends, b)
	}
}

// addListeners gives each backend a port. The operator's ports come first.
func (c *Config) addListeners(o Options) error {
	byPort := make(map[uint16]*Listener)
	add := func(b *Backend, port uint16) bool {
		switch l := byPort[port]; {
		case port == 0:
		case l == nil:
			byPort[port] = &Listener{Port: port, Backend: b, EndsTLS: b.HTTP && o.HTTPSCert != ""}
		case b.HTTP && l.Backend.HTTP && l.ByPath == nil && l.Backend.Service != b.Service:
			l.share(b)
		default:
			return false
		}
		return true
	}
	unused := maps.Clone(o.Ports)
	for _, b := range c.Backends {
		if port, named := o.Ports[b.Name]; named && !add(b, port) {
			return fmt.Errorf("%s and %s cannot share port %d\n  fix: give one of them another --port", byPort[port].Backend.Name, b.Name, port)
		}
		delete(unused, b.Name)
	}
	for _, b := range c.Backends {
		if _, named := o.Ports[b.Name]; named {
			continue
		}
		port := b.usualPort
		for !add(b, port) {
			port = max(1024, port+10000) // it wraps around at 65536
		}
		if port != b.usualPort {
			c.note(GuessedPort, "%s has port %d, since %s has port %d; fix: choose with --port %[1]s=PORT", b.Name, port, byPort[b.usualPort].Backend.Name, b.usualPort)
		}
		if b.HTTP && o.HTTPSCert == "" {
			c.note(PlainHTTP, "web clients would send their passwords without TLS; fix: add --https-cert FILE")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		c.note(NoSuchBackend, "--port names %s, which is no backend now; the backends are: %s", name, strings.Join(c.names(), ", "))
	}
	c.Listeners = slices.SortedFunc(maps.Values(byPort), func(a, b *Listener) int { return cmp.Compare(a.Port, b.Port) })
	for _, l := range c.Listeners {
		for _, host := range o.Bind {
			l.Addresses = append(l.Addresses, net.JoinHostPort(host, strconv.Itoa(int(l.Port))))
		}
		if len(o.Bind) == 0 {
			l.Addresses = []string{fmt.Sprintf("0.0.0.0:%d", l.Port)}
		}
	}
	return nil
}

func (c *Config) names() (all []string) {
	for _, b := range c.Backends {
		all = append(all, b.Name)
	}
	return all
}

// share adds a second web service to a port. JMAP gets the requests that have no path of WebDAV,
// unless WebDAV is at the root of its servers.
func (l *Listener) share(other *Backend) {
	jmap, webdav := l.Backend, other
	if jmap.Service != "jmap" {
		jmap, webdav = webdav, jmap
	}
	if node := webdav.Servers[0].Node; len(webdav.Paths) == 0 && webdav.daemons[node] != "" && webdav.daemons[node] == jmap.daemons[node] {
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

// noteServers adds the notes that concern the servers of all backends.
func (c *Config) noteServers(o Options, can abilities) {
	silent, near := make(map[string]bool), o.Region == ""
	for _, b := range c.Backends {
		for _, s := range b.Servers {
			if near = near || !s.Backup; s.AgentPort == 0 {
				silent[s.Node] = true
			}
		}
	}
	if can.asksAgents && len(silent) > 0 {
		c.note(NoAgentPort, "the balancer cannot ask the agents of %s, so it learns of their moves only from a new file; "+
			"fix: add `balancer:` to their configs (it needs schema 2), or use --watch", someOf(slices.Sorted(maps.Keys(silent))))
	}
	if !near {
		c.note(NoSuchRegion, "no node is in the region of --region, so all are backups; fix: `roster node list` shows the regions")
	}
}

// someOf returns the first names of a list.
func someOf(names []string) string {
	const most = 3
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more nodes", strings.Join(names[:most], ", "), len(names)-most)
}
