package render

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ErrNoBackends means that no service has an endpoint that the balancer can use.
var ErrNoBackends = errors.New("no service has an endpoint that the balancer can use")

// Config is the data of a template. docs/reference/templates.md describes its fields.
type Config struct {
	Listeners []*Listener
	Backends  []*Backend
	HTTPSCert string
	Notes     []Note
	// Fragment, Socket and CAFile are as in Options and Host.
	Fragment       bool
	Socket, CAFile string

	// unknown has the names of hosts that would keep the balancer from starting.
	unknown []string
	// addresses has those of the other names, if the balancer needs them.
	addresses map[string][]netip.Addr
	// challenges is for the built-in template of HAProxy.
	challenges challenges
	// holders has the store of each port. guessed has a flag for each port that a template gets by a guess.
	holders []holder
	guessed []string
	risks   []*v1.BalancerRisk
	// attempts are the endpoints whose trials the config depends on.
	attempts []attempt
}

// Listener is one port of the balancer.
type Listener struct {
	Port      uint16
	Addresses []string
	// EndsTLS is true if the balancer decrypts the connections.
	EndsTLS bool
	// Backend gets all clients, except requests for the Paths of ByPath and of Exchange.
	Backend, ByPath *Backend
	// Exchange gets the requests for its Paths, in any case of letters.
	Exchange *Backend
}

// backends returns the backends that a listener has, beginning with the main one.
func (l *Listener) backends() []*Backend {
	return slices.DeleteFunc([]*Backend{l.Backend, l.ByPath, l.Exchange}, func(b *Backend) bool { return b == nil })
}

// Backend has the endpoints of one service and store that take the same kind of connection.
type Backend struct {
	Name, Service string
	// HTTP is true if the balancer can read the requests. Long is true if sessions last long.
	HTTP, Long bool
	// Sticky is true if all requests of one client must reach the same server.
	Sticky  bool
	Paths   []string
	Servers []Server
	// Greeting is how each server's first line begins. It is empty if the client speaks first.
	Greeting string
	// HasSocket is true if the balancer has a stats socket, through which Roster ends sessions.
	HasSocket bool

	// from has all nodes that can serve it, and kind says which of their endpoints it takes.
	from *v1.Backend
	kind endpointKind
	// lane and stores are as in holder. storeName is a name for --port that only its store can have, or "".
	lane, storeName string
	stores          []string
	// flag is the name in --port that gave it its port, or "".
	flag string
	// isChallenge is true if it gets only the challenges of ACME, which have no secret and need no trust.
	isChallenge bool
	// findings count if it has a port.
	findings []finding
	// watched is true if a renderer keeps asking the balancer through that socket.
	watched bool
	// bundle is zero unless nginx needs the certificates of several files for its servers.
	bundle bundle
	// usualPort is 0 if the service is not for clients.
	usualPort uint16
	// differentPorts is nil unless its port follows its nodes, and they disagree.
	differentPorts nodesByPort
	// aliases are its further names. main is true if the name of the service leads to it.
	aliases []string
	main    bool
	// daemons has the daemon of each node.
	daemons map[string]string
}

func (b *Backend) names() []string { return append([]string{b.Name}, b.aliases...) }

// AsksHTTP reports whether a check can send an HTTP request to each server.
func (b *Backend) AsksHTTP() bool {
	needsClientsName := func(s Server) bool { return s.TLS && s.proof == proof{} }
	return b.HTTP && !slices.ContainsFunc(b.Servers, needsClientsName)
}

// abilities says what a balancer can do.
type abilities struct {
	// asksAgents is true if it uses the agents' port.
	asksAgents bool
	// anyHeader is true if it can send both versions of the PROXY header, and to single servers.
	anyHeader bool
	// secondHeader is true if it lacks anyHeader, but can send version 2 to all servers of a backend.
	secondHeader bool
	// hasSocket is true if it has HAProxy's stats socket.
	hasSocket bool
	// passesChallenges is true if it can send the challenges of ACME to the nodes.
	passesChallenges bool
	// needsAddresses is true if it refuses a file with a name that has no address.
	needsAddresses bool
	// own is true for an operator's template, which may be for another program.
	own bool
}

// newConfig returns a config also beside an error. It then has only its attempts.
func newConfig(in *v1.Traffic, o Options, can abilities) (*Config, error) {
	c := &Config{HTTPSCert: o.HTTPSCert, Fragment: o.Fragment, Socket: o.Socket, CAFile: o.Host.caFile()}
	if can.needsAddresses {
		c.addresses, c.unknown = o.Host.lookUpNames(in)
	}
	for _, from := range in.GetBackends() {
		if !isName(from.GetName()) {
			c.note(BadText, "a backend of %s is left out, since its name has other characters than letters, digits and -_. ; fix: rename its store", from.GetService())
			continue
		}
		c.addBackends(from, o, can)
		if from.GetMixesUsers() {
			c.note(MixesUsers, "%s", reasons.Text(reasons.New(reasons.UsersMixed, "store", strconv.QuoteToASCII(from.GetStore()))))
		}
	}
	c.dropAmbiguousNames()
	holders := c.findHolders(o)
	c.keepMixedPorts(holders, o)
	for _, b := range c.Backends {
		c.addServers(b, o, can)
	}
	if err := c.addListeners(holders, o, can); err != nil {
		return c, err
	}
	c.collectRisks(can)
	refused := refusal(c.risks)
	if refused != nil && !o.last.exists { // it could replace the operator's own config, which has those ports
		return c, refused
	}
	c.dropEmptyBackends()
	if !can.own {
		c.addExchangeFallbacks()
		c.Backends = slices.DeleteFunc(c.Backends, func(b *Backend) bool { return !c.hasPort(b) })
	}
	if len(c.Backends) == 0 {
		return c, cmp.Or(refused, c.noBackends())
	}
	c.noteServers(o, can)
	if can.passesChallenges {
		return c, c.addChallenges(in, o, can)
	}
	return c, nil
}

func (c *Config) noBackends() error {
	fix := "apply a topology, and give the services `endpoints:` in the agents' configs"
	if len(c.Notes) > 0 {
		fix = c.Notes[0].Text
	}
	return fmt.Errorf("%w\n  fix: %s", ErrNoBackends, fix)
}

// dropAmbiguousNames takes the name of its store from a backend if another backend has that name.
func (c *Config) dropAmbiguousNames() {
	owners := make(map[string]*Backend)
	for _, b := range c.Backends {
		for _, name := range b.names() {
			owners[name] = b
		}
	}
	for _, b := range c.Backends {
		if owner := owners[b.storeName]; owner != nil && owner != b {
			b.storeName = ""
		}
	}
}

func (c *Config) note(kind NoteKind, format string, a ...any) {
	if n := (Note{kind, fmt.Sprintf(format, a...)}); !slices.Contains(c.Notes, n) {
		c.Notes = append(c.Notes, n)
	}
}

// tlsSuffix ends the names of a backend with implicit TLS.
const tlsSuffix = "-tls"

// addBackends adds one backend for plain connections and one for implicit TLS, if nodes have
// such endpoints. A balancer that ends TLS needs only one. They have no servers yet.
func (c *Config) addBackends(from *v1.Backend, o Options, can abilities) {
	traits := service.Of(from.GetService())
	store, storeWord := storeOf(from)
	for _, kind := range []endpointKind{plain, implicitTLS} {
		b := &Backend{Service: from.GetService(), HTTP: traits.Web && kind == plain, Long: traits.Long, Greeting: traits.Greeting, HasSocket: o.Socket != "", usualPort: traits.Port}
		b.from, b.kind, b.Sticky, b.stores = from, kind, traits.Sticky, []string{store}
		b.watched = b.HasSocket && !o.Once
		b.main = from.GetName() == b.Service || slices.Contains(from.GetAliases(), b.Service)
		suffix := ""
		switch endsTLS := traits.Web && o.HTTPSCert != ""; {
		case endsTLS && kind == plain:
			b.kind, b.usualPort = either, traits.TLSPort
		case endsTLS:
			continue
		case kind == implicitTLS:
			b.usualPort, suffix = traits.TLSPort, tlsSuffix
		}
		b.Name, b.lane = from.GetName()+suffix, b.Service+suffix
		b.aliases = slice.Map(from.GetAliases(), func(alias string) string { return alias + suffix })
		if isName(storeWord) {
			b.storeName = b.Service + "-" + storeWord + suffix
		}
		// A backend and its port follow from all nodes that can serve it, so no drain or failure changes them.
		nodePorts := portsOf(b, can)
		if len(nodePorts) == 0 {
			c.noteUnusable(b, can)
			continue
		}
		if traits.Trusts {
			b.usualPort = 0
		} else if !traits.Known {
			b.followNodes(nodePorts, o.lastPorts)
		}
		c.Backends = append(c.Backends, b)
	}
}

// noteUnusable says why the balancer can use no endpoint of a backend, if it has any.
func (c *Config) noteUnusable(b *Backend, can abilities) {
	for _, s := range b.from.GetServers() {
		c.endpointsOf(s, b, can)
	}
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
