package render

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"roster/internal/slice"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// lastFile is what the file that a new one replaces says. A new file must not take away what that one serves.
type lastFile struct {
	// exists is false if Roster has not written the file.
	exists bool
	// ownHasSMTP is true if the file is the operator's own config, and listens at port 25.
	ownHasSMTP bool
	routes     []*lastRoute
	// holders has the stores for which the file reserves its ports. A file of 0.5.0 has none.
	holders []holder
	// words is nil unless the file is from an operator's template.
	words ownWords
}

// lastRoute leads from a port to one backend.
type lastRoute struct {
	port             uint16
	endsTLS, hasIPv6 bool
	backend          string
	servers          []lastServer
}

// lastServer is one line of a backend.
type lastServer struct {
	node, address  string
	hasHeader, tls bool
	proof          proof
}

// These match the lines of the files that any release has written in a built-in format.
var (
	listenLine  = regexp.MustCompile(`^\s+(?:bind|listen) (\S+):(\d+)`)
	routeLine   = regexp.MustCompile(`^\s+(?:default_backend|use_backend|proxy_pass) (https?://)?([^\s;]+)`)
	backendLine = regexp.MustCompile(`^\s*(?:backend|upstream) (\S+)`)
	haproxyLine = regexp.MustCompile(`^\s+server (\S+) (\S+:\d+) `)
	nginxLine   = regexp.MustCompile(`^\s+server (\S+:\d+) .*; # (\S+)`)
	nameLine    = regexp.MustCompile(`^\s+"~.*" (\S+); # for (\S+)(?: by (\S+))?`)
)

var listensAtSMTP = regexp.MustCompile(`(?m)^\s*(bind|listen)\s+(\S*:)?25\b`).Match

// readLastFile reads a file that a built-in format has written. Any other text has no routes.
func readLastFile(text []byte) lastFile {
	if !bytes.HasPrefix(text, []byte(firstLine)) {
		return lastFile{ownHasSMTP: listensAtSMTP(text)}
	}
	f := lastFile{exists: true}
	servers, proofs := serversIn(string(text)), proofsIn(string(text))
	var listener lastRoute
	var route *lastRoute
	for line := range strings.Lines(string(text)) {
		if h, is := parseHolder(line); is {
			f.holders = append(f.holders, h)
		}
		listener.readListener(line)
		if found := routeLine.FindStringSubmatch(line); found != nil {
			route = new(listener)
			route.backend, route.servers = found[2], slices.Clone(servers[found[2]])
			route.change(func(s *lastServer) { s.tls = s.tls || found[1] == "https://" })
			if isOwnRoute := !strings.Contains(route.backend, ":"); isOwnRoute { // the others are for checks and challenges
				f.routes = append(f.routes, route)
			}
		} else if route != nil {
			route.readNginxOption(line, proofs)
		}
	}
	return f
}

// readListener takes the port and its settings from a line, if that has them.
func (r *lastRoute) readListener(line string) {
	words := strings.Fields(strings.ReplaceAll(line, ";", " "))
	if len(words) == 0 || words[0] != "bind" && words[0] != "listen" {
		return
	}
	r.endsTLS = slices.Contains(words, "ssl")
	if found := listenLine.FindStringSubmatch(line); found != nil {
		port, _ := strconv.ParseUint(found[2], 10, 16) // the balancer has accepted it
		r.hasIPv6 = r.hasIPv6 && r.port == uint16(port) || strings.HasPrefix(found[1], "[")
		r.port = uint16(port)
	}
}

// readNginxOption reads a line after proxy_pass. nginx has these settings once for all servers, unless
// they refer to the proofs by address.
func (r *lastRoute) readNginxOption(line string, proofs map[string]proof) {
	key, value, _ := strings.Cut(strings.TrimSuffix(strings.TrimSpace(line), ";"), " ")
	if !strings.HasPrefix(key, "proxy_") {
		return
	}
	r.change(func(s *lastServer) {
		switch {
		case key == "proxy_protocol":
			s.hasHeader = true
		case key == "proxy_ssl_name" && value == nameOfNode:
			s.proof = proofs[s.address]
		case key == "proxy_ssl_name" && isName(value):
			s.proof.name = value
		case key == "proxy_ssl_trusted_certificate" && s.tls && isPin(value):
			s.proof.pin = value
		}
	})
}

func (r *lastRoute) change(one func(*lastServer)) {
	for i := range r.servers {
		one(&r.servers[i])
	}
}

// serversIn returns the servers of a file, by their backend.
func serversIn(text string) map[string][]lastServer {
	all := make(map[string][]lastServer)
	var backend string
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(strings.TrimSpace(line), "server ") {
			if found := backendLine.FindStringSubmatch(line); found != nil {
				backend = found[1]
			}
		} else if found := haproxyLine.FindStringSubmatch(line); found != nil {
			all[backend] = append(all[backend], haproxyServer(found[1], found[2], strings.Fields(line)))
		} else if found := nginxLine.FindStringSubmatch(line); found != nil {
			all[backend] = append(all[backend], lastServer{node: found[2], address: found[1]})
		}
	}
	return all
}

// proofsIn returns the proofs that a file of nginx has for single servers, by their address.
func proofsIn(text string) map[string]proof {
	all := make(map[string]proof)
	for line := range strings.Lines(text) {
		if found := nameLine.FindStringSubmatch(line); found != nil {
			all[found[2]] = proof{name: strings.TrimPrefix(found[1], nameOfRequest), pin: found[3]}
		}
	}
	return all
}

func haproxyServer(node, address string, words []string) lastServer {
	after := func(key string) string {
		if i := slices.Index(words, key); i >= 0 && i+1 < len(words) {
			return words[i+1]
		}
		return ""
	}
	s := lastServer{node: node, address: address, hasHeader: slices.Contains(words, "check-send-proxy"), tls: after("ssl") == "verify"}
	s.proof.name = after("verifyhost")
	if file := after("ca-file"); isPin(file) {
		s.proof.pin = file
	}
	return s
}

// ports returns the port of each backend.
func (f lastFile) ports() map[string]uint16 {
	all := make(map[string]uint16)
	for _, r := range f.routes {
		all[r.backend] = r.port
	}
	return all
}

// routesFor returns the routes that can be those to a service. A web service without a route of its own may
// have shared the servers of another one.
func (f lastFile) routesFor(b *Backend) []*lastRoute {
	own := slice.Filter(f.routes, func(r *lastRoute) bool { return strings.HasPrefix(r.backend, b.Service) })
	if b.HTTP && len(own) == 0 {
		return f.routes
	}
	return own
}

// listing has the servers that the last file had for one backend, by node and address.
type listing struct {
	servers map[[2]string]lastServer
	words   ownWords
}

// listingOf returns the servers of a backend. Those behind a port with TLS do not count for a port without it.
func (f lastFile) listingOf(b *Backend, endsTLS bool) listing {
	l := listing{servers: make(map[[2]string]lastServer), words: f.words}
	for _, r := range f.routesFor(b) {
		if r.endsTLS && !endsTLS {
			continue
		}
		for _, s := range r.servers {
			l.servers[[2]string{s.node, s.address}] = s
		}
	}
	return l
}

// find returns the line with which the last file has used an endpoint, as that is now.
func (l listing) find(node string, e *v1.Endpoint) (_ lastServer, listed bool) {
	address := hostport.Join(e.GetHost(), e.GetPort())
	if l.words != nil {
		return lastServer{}, l.words.has(e)
	}
	s, has := l.servers[[2]string{node, address}]
	return s, has && s.hasHeader == (e.GetProxyProtocol() != 0)
}
