package proxyheader

import (
	"fmt"
	"slices"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
	"roster/internal/mail/trust"
	"roster/internal/slice"
	"roster/proto/hostport"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// portsFor returns the ports with the header that some services need, or that an earlier plan has given them.
// A balancer uses one port of a service without implicit TLS, and one with it.
func portsFor(claims []*v1.ServiceClaim) (all []mailserver.HeaderPort) {
	for _, claim := range claims {
		if !trust.NeedsHeader(claim.GetName()) {
			continue
		}
		for _, e := range claim.GetEndpoints() {
			if isFirstOfKind(e, claim.GetEndpoints()) && !hasOwnHeaderPort(e, claim.GetEndpoints()) {
				all = append(all, mailserver.HeaderPort{For: e, Number: mailserver.HeaderPortFor(e.GetPort())})
			}
		}
	}
	return all
}

// isFirstOfKind reports whether an endpoint has the port that a balancer without the header would use.
func isFirstOfKind(e *v1.Endpoint, all []*v1.Endpoint) bool {
	alike := slice.Filter(all, func(other *v1.Endpoint) bool { return other.GetProxyProtocol() == 0 && trust.Alike(e, other) })
	if remote := slice.Filter(alike, func(other *v1.Endpoint) bool { return hostport.Machine(other.GetHost()) != "" }); len(remote) > 0 {
		alike = remote
	}
	return slices.Contains(alike, e) && alike[0].GetPort() == e.GetPort()
}

// hasOwnHeaderPort reports whether the operator has set up a port with the header for the clients of an endpoint.
func hasOwnHeaderPort(e *v1.Endpoint, all []*v1.Endpoint) bool {
	return slices.ContainsFunc(all, func(other *v1.Endpoint) bool {
		return other.GetProxyProtocol() != 0 && trust.Alike(e, other) && other.GetPort() != mailserver.HeaderPortFor(e.GetPort())
	})
}

func endpointAt(p mailserver.HeaderPort) *v1.Endpoint {
	return &v1.Endpoint{Host: p.For.GetHost(), Port: p.Number}
}

// addEndpoints adds ports to the entry of a daemon. They come last, since members and other nodes try the first
// endpoint, and cannot send the header.
func addEndpoints(d *filev1.DaemonConfig, ports []mailserver.HeaderPort, version v1.ProxyProtocol) error {
	for _, p := range ports {
		s := slice.Find(d.GetServices(), (*filev1.ServiceConfig).GetName, p.For.GetService())
		if len(s.GetEndpoints()) == 0 {
			return fmt.Errorf("the agent's config lists no endpoints for %s\n  fix: write them there", p.For.GetService())
		}
		e := &filev1.EndpointConfig{Host: p.For.GetHost(), Port: p.Number, ProxyProtocol: version}
		if p.For.GetTls() != v1.Tls_TLS_NONE {
			e.Tls = p.For.GetTls()
		}
		s.Endpoints = append(s.Endpoints, e)
	}
	return nil
}

// checkFree returns an error if a daemon could not open a new port. Postfix would end with that reload.
// If its files need no edit, an earlier attempt has opened the ports.
func checkFree(all, added []mailserver.HeaderPort, edits bool) error {
	const fix = "\n  fix: free that port, or add the ports with the header yourself, as docs/operate/traffic.md says"
	for _, p := range added {
		isRival := func(other mailserver.HeaderPort) bool {
			return other.Number == p.Number && other.For.GetPort() != p.For.GetPort()
		}
		if slices.ContainsFunc(all, isRival) || edits && isTaken(p.Number) {
			return fmt.Errorf("port %d is in use"+fix, p.Number)
		}
	}
	return nil
}

// isTaken reports whether a program listens at a port, at any address.
func isTaken(port uint32) bool {
	all, _ := sockets.All(sockets.Listening) // without the list, the reload shows it
	return slices.ContainsFunc(all, func(s sockets.Socket) bool { return s.Port == port })
}
