package plan

import (
	"net/netip"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// ofPublicAddresses returns the targets by which users reach a backend through a balancer.
func (o Options) ofPublicAddresses(b *v1.Backend) (targets []Target) {
	var behind []*v1.Endpoint
	for _, s := range b.GetServers() {
		behind = append(behind, s.GetEndpoints()...)
	}
	for _, tls := range []v1.Tls{v1.Tls_TLS_NONE, v1.Tls_TLS_IMPLICIT} {
		port := o.publicPort(b, behind, tls == v1.Tls_TLS_IMPLICIT)
		if port == 0 {
			continue
		}
		for _, via := range o.Via {
			e := &v1.Endpoint{Host: via, Port: uint32(port), Tls: tls, Path: pathOf(b)}
			targets = append(targets, Target{Via: via, Service: b.GetService(), Endpoint: e, store: storeOf(b)})
		}
	}
	return targets
}

// ofBalancers returns the targets at the open ports of the balancers that the members know. Status says by itself
// if a port is not open.
func (o Options) ofBalancers(b *v1.Backend) (targets []Target) {
	for _, balancer := range o.Balancers {
		var ports []*v1.Endpoint
		for _, p := range balancer.GetPorts() {
			if p.GetBackend() != b.GetName() || p.GetHost() == "" || p.GetState() != v1.PortState_PORT_STATE_OPEN {
				continue
			}
			e := &v1.Endpoint{Host: p.GetHost(), Port: p.GetPort(), Tls: v1.Tls_TLS_NONE, Path: pathOf(b)}
			if p.GetImplicitTls() {
				e.Tls = v1.Tls_TLS_IMPLICIT
			}
			ports = append(ports, e)
		}
		for _, e := range usersEndpoints(b.GetService(), ports) {
			targets = append(targets, Target{Via: balancer.GetName(), Service: b.GetService(), Endpoint: e, store: storeOf(b)})
		}
	}
	return targets
}

func pathOf(b *v1.Backend) string {
	for _, s := range b.GetServers() {
		if len(s.GetEndpoints()) > 0 {
			return s.GetEndpoints()[0].GetPath()
		}
	}
	return ""
}

// publicPort returns the port of a backend with or without implicit TLS, or 0 if it has none.
func (o Options) publicPort(b *v1.Backend, behind []*v1.Endpoint, implicit bool) uint16 {
	traits := service.Of(b.GetService())
	usual, suffix := traits.Port, ""
	if implicit {
		usual, suffix = traits.TLSPort, "-tls"
	}
	names := append([]string{b.GetName()}, b.GetAliases()...)
	if slices.Contains(names, Exchange) { // as in the renderer, it follows the port of JMAP
		names = append(names, JMAP)
	}
	for _, name := range names {
		if port, named := o.Ports[name+suffix]; named {
			return port
		}
	}
	offered := slices.ContainsFunc(behind, func(e *v1.Endpoint) bool { return isImplicit(e) == implicit })
	if traits.Web {
		offered = implicit // the balancer may end TLS
	}
	if offered && slices.Contains(names, b.GetService()) {
		return usual
	}
	return 0
}

// withNames adds the names for a target's certificate. Nodes seldom have one for their own address, so
// the names also count that a mail client would try for the account.
func (o Options) withNames(t Target) Target {
	host := t.Endpoint.GetHost()
	switch {
	case t.Via != "" && isName(host):
		t.Names = []string{host}
	case len(o.TLSNames) > 0:
		t.Names = o.TLSNames
	default:
		t.Names = slices.Concat(slice.Filter(o.Via, isName), []string{host}, usualNames(t))
	}
	t.ServerName = t.Names[0]
	return t
}

func usualNames(t Target) []string {
	domain := t.Account.Domain()
	names := []string{"mail." + domain, "imap." + domain, "smtp." + domain, domain}
	switch {
	case strings.Contains(t.Node, "."):
		return append(names, t.Node)
	case t.Node != "":
		return append(names, t.Node+"."+domain)
	}
	return names
}

func isName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil
}
