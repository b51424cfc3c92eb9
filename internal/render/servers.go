package render

import (
	"cmp"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Server is one endpoint of a backend. Its texts have no character that a config could read as
// syntax.
type Server struct {
	Node, Region string
	// Address is Host and Port together.
	Address, Host string
	Port          uint16
	TLS           bool
	// Proxy is the version of the PROXY header that it needs, or 0.
	Proxy int
	// AgentPort is 0 if the agent has no port for balancers. AgentHost is empty if it is Host.
	AgentHost string
	AgentPort uint16
	// Assigned is true while the service serves or drains there. Backup is true if it is not in the
	// balancer's region.
	Assigned, Backup bool
	// Verdict and GetsClients are the members' answer. Clients adds the silent nodes, since a
	// balancer has a check of its own, and the sick ones while none is ready.
	Verdict              string
	GetsClients, Clients bool
	Weight               uint32
	// TLSName is the name that its certificate must have, by the authorities in CAFile. Pinned is true if that
	// file has the node's own certificate. With neither, it needs the name in each request.
	TLSName, CAFile string
	Pinned          bool

	proof proof
	// lasting is Weight without a temporary change.
	lasting uint32
}

// endpointKind says which endpoints a backend takes.
type endpointKind uint8

const (
	plain endpointKind = iota
	implicitTLS
	either
)

func (k endpointKind) takes(e *v1.Endpoint) bool {
	return k == either || (e.GetTls() == v1.Tls_TLS_IMPLICIT) == (k == implicitTLS)
}

func addressOf(e *v1.Endpoint) string { return hostport.Join(e.GetHost(), e.GetPort()) }

var (
	isName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`).MatchString
	// firstFolder matches the beginning of a path up to its second slash.
	firstFolder = regexp.MustCompile(`^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)(/|$)`)
)

func isHost(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Zone() == "" && !ip.IsUnspecified() || err != nil && isName(host)
}

// addServers adds one endpoint of each node to a backend, and the paths of these endpoints.
func (c *Config) addServers(b *Backend, o Options, can abilities) {
	isInUse := func(s *v1.BackendServer) bool {
		_, agentPort := agentOf(s)
		return s.GetAssigned() || can.own || can.asksAgents && agentPort != 0
	}
	j := judge{b: b, o: o, can: can, last: o.last.listingOf(b, o.HTTPSCert != "")}
	b.daemons = make(map[string]string)
	var all []choice
	for _, s := range b.from.GetServers() {
		b.daemons[s.GetNode()] = s.GetDaemon()
		noted := c
		if !isInUse(s) {
			noted = &Config{unknown: c.unknown}
		}
		endpoints := noted.endpointsOf(s, b, can)
		if o.headerless[b.Name] {
			endpoints = withoutHeader(endpoints)
		}
		if len(endpoints) > 0 {
			all = append(all, choice{from: s, offers: slice.Map(endpoints, func(e *v1.Endpoint) offer { return j.offerOf(s, e) })})
		}
	}
	all = c.choose(j, all)
	// After the drain of its last node, a backend keeps its port. The other nodes get no clients.
	if inUse := slice.Filter(all, func(node choice) bool { return isInUse(node.from) }); len(inUse) > 0 {
		all = inUse
	}
	if !can.anyHeader {
		all = b.withoutLookalikes(all)
	}
	b.Servers = slice.Map(all, func(node choice) Server { return node.chosen.Server })
	b.Paths = pathsOf(all)
	if b.Service == service.Exchange {
		b.Paths = exchangePaths()
	}
	if !can.anyHeader {
		c.keepUsualHeader(b)
		b.bundle = bundleOf(b.Servers, o.PinFolder)
	}
	keepSickBehindSilent(b)
	if can.own && !slices.ContainsFunc(b.Servers, func(s Server) bool { return s.Clients }) { // many programs refuse an empty list
		for i := range b.Servers {
			b.Servers[i].Clients = b.Servers[i].Assigned
		}
	}
}

// keepSickBehindSilent leaves sick servers their clients while none is ready. Members prefer a silent
// server then, and only the balancer can find out that it is dead.
func keepSickBehindSilent(b *Backend) {
	if slices.ContainsFunc(b.Servers, func(s Server) bool { return s.Verdict == enum.Word(v1.Verdict_VERDICT_READY) }) {
		return
	}
	for i, s := range b.Servers {
		b.Servers[i].Clients = s.Clients || s.Verdict == enum.Word(v1.Verdict_VERDICT_SICK)
	}
}

// pathsOf returns the first folder of the path of each chosen endpoint.
func pathsOf(all []choice) []string {
	paths := make(map[string]bool)
	for _, node := range all {
		if folder := firstFolder.FindStringSubmatch(node.chosen.endpoint.GetPath()); folder != nil {
			paths[folder[1]] = true
		}
	}
	return slices.Sorted(maps.Keys(paths))
}

// portsOf returns the nodes that can serve a backend, by their port.
func portsOf(b *Backend, can abilities) nodesByPort {
	// In a new config, all names have an address. A host that is switched off may have none.
	var fresh Config
	nodes := make(nodesByPort)
	for _, s := range b.from.GetServers() {
		if endpoints := fresh.endpointsOf(s, b, can); len(endpoints) > 0 {
			port := uint16(endpoints[0].GetPort())
			nodes[port] = append(nodes[port], s.GetNode())
		}
	}
	return nodes
}

func newServer(s *v1.BackendServer, e *v1.Endpoint, region string) Server {
	server := Server{
		Node: s.GetNode(), Address: addressOf(e), Host: e.GetHost(), Port: uint16(e.GetPort()),
		TLS: e.GetTls() == v1.Tls_TLS_IMPLICIT, Proxy: int(e.GetProxyProtocol()),
		Assigned: s.GetAssigned(), Backup: region != "" && s.GetRegion() != region, Weight: s.GetWeight(),
		GetsClients: s.GetGetsClients(), Clients: s.GetGetsClients() || s.GetVerdict() == v1.Verdict_VERDICT_SILENT,
		lasting: cmp.Or(s.GetLastingWeight(), s.GetWeight()),
	}
	if s.GetVerdict() != v1.Verdict_VERDICT_UNSPECIFIED {
		server.Verdict = enum.Word(s.GetVerdict())
	}
	if isName(s.GetRegion()) {
		server.Region = s.GetRegion()
	}
	if server.AgentHost, server.AgentPort = agentOf(s); server.AgentHost == e.GetHost() {
		server.AgentHost = ""
	}
	return server
}

// keepUsualHeader leaves out the servers whose connections begin differently than those of most.
func (c *Config) keepUsualHeader(b *Backend) {
	beginning := func(s Server) int { return 2*s.Proxy + map[bool]int{true: 1}[s.TLS] }
	kept := usual(b.Servers, beginning)
	b.Servers = slices.DeleteFunc(b.Servers, func(s Server) bool {
		if beginning(s) != kept {
			c.note(WrongHeader, "%s is left out of %s, since its `tls` or `proxy_protocol` differs from that of the other nodes; fix: use the same on all nodes", s.Node, b.Name)
		}
		return beginning(s) != kept
	})
}

// usual returns the value that most servers with clients have. In a tie, the other servers count,
// and then the lowest value wins.
func usual[T cmp.Ordered](servers []Server, value func(Server) T) T {
	votes := make(map[T]int)
	for _, s := range servers {
		if votes[value(s)]++; s.GetsClients {
			votes[value(s)] += len(servers)
		}
	}
	return winner(votes)
}

// winner returns the value with the most votes, and the lowest one in a tie.
func winner[T cmp.Ordered](votes map[T]int) (best T) {
	for v, count := range votes {
		if cmp.Or(count-votes[best], cmp.Compare(best, v)) > 0 {
			best = v
		}
	}
	return best
}

// withAddress returns the endpoints of a node, without those whose name has no address.
func (c *Config) withAddress(s *v1.BackendServer) (endpoints []*v1.Endpoint) {
	for _, e := range s.GetEndpoints() {
		if slices.Contains(c.unknown, e.GetHost()) {
			c.note(NoAddress, "an endpoint is left out, since the name %s has no address; fix: add it to DNS, or remove its node", e.GetHost())
			continue
		}
		endpoints = append(endpoints, e)
	}
	return endpoints
}

// endpointsOf returns the endpoints of a node that the balancer can use for a backend. Those on loopback come
// last, and those with a PROXY header first.
func (c *Config) endpointsOf(s *v1.BackendServer, b *Backend, can abilities) []*v1.Endpoint {
	var usable []*v1.Endpoint
	var note func()
	for _, e := range c.withAddress(s) {
		header := e.GetProxyProtocol()
		switch {
		case !b.kind.takes(e):
		case !isName(s.GetNode()) || !isHost(e.GetHost()) || header > v1.ProxyProtocol_PROXY_PROTOCOL_V2 || header < 0:
			note = func() {
				c.note(BadText, "%s is left out of %s, since its endpoint has no usable address; fix: correct `host` in its agent's config", strings.Trim(strconv.QuoteToASCII(s.GetNode()), `"`), b.Name)
			}
		case !can.anyHeader && header != 0 && b.HTTP:
			note = func() {
				c.note(WrongHeader, "nodes are left out of %s, since nginx sends no PROXY header for HTTP; fix: add another endpoint, or use HAProxy", b.Name)
			}
		case !can.anyHeader && !can.secondHeader && header == v1.ProxyProtocol_PROXY_PROTOCOL_V2:
			note = func() {
				c.note(WrongHeader, "nodes are left out of %s, since they need version 2 of the PROXY header; fix: install nginx 1.31.4 or later and restart the renderer, or use HAProxy", b.Name)
			}
		default:
			usable = append(usable, e)
		}
	}
	if len(usable) == 0 && note != nil {
		note()
	}
	slices.SortStableFunc(usable, func(a, b *v1.Endpoint) int {
		return cmp.Compare(badness(isLocal(a), a.GetProxyProtocol() == 0), badness(isLocal(b), b.GetProxyProtocol() == 0))
	})
	if !b.HTTP {
		return usable
	}
	// Each endpoint with TLS needs a trial, so one of each kind is enough.
	seen := make(map[beginning]bool)
	return slices.DeleteFunc(usable, func(e *v1.Endpoint) bool {
		kind := beginning{int(e.GetProxyProtocol()), e.GetTls() == v1.Tls_TLS_IMPLICIT}
		isRepeated := seen[kind]
		seen[kind] = true
		return isRepeated
	})
}

// badness returns a number by which to sort. An earlier flaw counts more than all later ones.
func badness(flaws ...bool) (sum int) {
	for _, has := range flaws {
		if sum *= 2; has {
			sum++
		}
	}
	return sum
}

// agentOf returns the address of an agent's port for balancers. host is empty if the agent
// listens on all addresses. port is 0 if the balancer cannot ask.
func agentOf(s *v1.BackendServer) (host string, port uint16) {
	text := s.GetBalancerAddress()
	if strings.HasPrefix(text, ":") {
		text = "[::]" + text
	}
	at, err := netip.ParseAddrPort(text)
	remote := slices.ContainsFunc(s.GetEndpoints(), func(e *v1.Endpoint) bool { return hostport.Machine(e.GetHost()) != "" })
	switch {
	case err != nil, at.Addr().Zone() != "", at.Addr().IsLoopback() && remote:
		return "", 0
	case at.Addr().IsUnspecified():
		return "", at.Port()
	}
	return at.Addr().String(), at.Port()
}
