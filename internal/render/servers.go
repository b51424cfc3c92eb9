package render

import (
	"cmp"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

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
}

// endpointKind says which endpoints a backend takes.
type endpointKind uint8

const (
	plain endpointKind = iota
	implicitTLS
	either
)

var (
	isName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`).MatchString
	// firstFolder matches the beginning of a path up to its second slash.
	firstFolder = regexp.MustCompile(`^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)(/|$)`)
)

func isHost(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Zone() == "" && !ip.IsUnspecified() || err != nil && isName(host)
}

// addServers adds one endpoint of each node to a backend.
func (c *Config) addServers(b *Backend, from []*v1.BackendServer, kind endpointKind, region string, can abilities) {
	b.daemons = make(map[string]string)
	var listed []*v1.BackendServer
	for _, s := range from {
		b.daemons[s.GetNode()] = s.GetDaemon()
		_, agentPort := agentOf(s)
		asked := can.asksAgents && agentPort != 0
		if s.GetAssigned() || can.own || asked {
			listed = append(listed, s)
		}
	}
	c.addEndpoints(b, listed, kind, region, can)
	if len(b.Servers) == 0 {
		// After the drain of its last node, a backend keeps its port. The other nodes get no clients.
		c.addEndpoints(b, from, kind, region, can)
	}
	if !can.anyHeader {
		c.keepUsualHeader(b)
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

// addEndpoints adds a server for each node that has a usable endpoint, and the paths of these endpoints.
func (c *Config) addEndpoints(b *Backend, from []*v1.BackendServer, kind endpointKind, region string, can abilities) {
	paths := make(map[string]bool)
	for _, s := range from {
		if e := c.endpointOf(s, b, kind, can); e != nil {
			b.Servers = append(b.Servers, newServer(s, e, region))
			if folder := firstFolder.FindStringSubmatch(e.GetPath()); folder != nil {
				paths[folder[1]] = true
			}
		}
	}
	b.Paths = slices.Sorted(maps.Keys(paths))
}

// portsOf returns the nodes that can serve a backend, by their port.
func portsOf(from []*v1.BackendServer, b *Backend, kind endpointKind, can abilities) nodesByPort {
	// In a new config, all names have an address. A host that is switched off may have none.
	var fresh Config
	nodes := make(nodesByPort)
	for _, s := range from {
		if e := fresh.endpointOf(s, b, kind, can); e != nil {
			port := uint16(e.GetPort())
			nodes[port] = append(nodes[port], s.GetNode())
		}
	}
	return nodes
}

func newServer(s *v1.BackendServer, e *v1.Endpoint, region string) Server {
	server := Server{
		Node: s.GetNode(), Address: hostport.Join(e.GetHost(), e.GetPort()), Host: e.GetHost(), Port: uint16(e.GetPort()),
		TLS: e.GetTls() == v1.Tls_TLS_IMPLICIT, Proxy: int(e.GetProxyProtocol()),
		Assigned: s.GetAssigned(), Backup: region != "" && s.GetRegion() != region, Weight: s.GetWeight(),
		GetsClients: s.GetGetsClients(), Clients: s.GetGetsClients() || s.GetVerdict() == v1.Verdict_VERDICT_SILENT,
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
func usual(servers []Server, value func(Server) int) int {
	votes := make(map[int]int)
	for _, s := range servers {
		if votes[value(s)]++; s.GetsClients {
			votes[value(s)] += len(servers)
		}
	}
	return winner(votes)
}

// winner returns the value with the most votes, and the lowest one in a tie.
func winner(votes map[int]int) (best int) {
	for v, count := range votes {
		if cmp.Or(count-votes[best], best-v) > 0 {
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

// endpointOf returns the best endpoint of a node for a backend, or nil. One that takes a PROXY
// header is meant for the balancer.
func (c *Config) endpointOf(s *v1.BackendServer, b *Backend, kind endpointKind, can abilities) *v1.Endpoint {
	var usable []*v1.Endpoint
	var note func()
	for _, e := range c.withAddress(s) {
		header := e.GetProxyProtocol()
		switch {
		case kind != either && (e.GetTls() == v1.Tls_TLS_IMPLICIT) != (kind == implicitTLS):
		case !isName(s.GetNode()) || !isHost(e.GetHost()) || header > v1.ProxyProtocol_PROXY_PROTOCOL_V2 || header < 0:
			note = func() {
				c.note(BadText, "%s is left out of %s, since its endpoint has no usable address; fix: correct `host` in its agent's config", strings.Trim(strconv.QuoteToASCII(s.GetNode()), `"`), b.Name)
			}
		case !can.anyHeader && (header == v1.ProxyProtocol_PROXY_PROTOCOL_V2 || header != 0 && b.HTTP):
			note = func() {
				c.note(WrongHeader, "nodes are left out of %s, since nginx sends only version 1 of the PROXY header, and none for HTTP; fix: add another endpoint, or use HAProxy", b.Name)
			}
		default:
			usable = append(usable, e)
		}
	}
	if len(usable) == 0 {
		if note != nil {
			note()
		}
		return nil
	}
	wantsTLS := b.TLSName != ""
	rank := func(e *v1.Endpoint) (worse int) {
		for _, bad := range []bool{hostport.Machine(e.GetHost()) == "", e.GetProxyProtocol() == 0, (e.GetTls() == v1.Tls_TLS_IMPLICIT) != wantsTLS} {
			if worse *= 2; bad {
				worse++
			}
		}
		return worse
	}
	return slices.MinFunc(usable, func(a, b *v1.Endpoint) int { return cmp.Compare(rank(a), rank(b)) })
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
