package stalwart

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// protocols maps each service to the protocol name of Stalwart's listeners.
var protocols = map[string]string{
	"imap": "imap", "pop3": "pop3", "managesieve": "managesieve", "lmtp": "lmtp",
	"smtp-inbound": "smtp", "submission": "smtp",
	"jmap": "http", "webdav": "http",
}

// outbound is the service that delivers queued mail to other servers. It has no
// port.
const outbound = "smtp-outbound"

// listener has the parts of a Stalwart listener that this driver needs.
type listener struct {
	id, name, protocol string
	implicitTLS        bool
	bind               []string // address:port
}

// covers reports whether the listener accepts connections to an endpoint.
func (l listener) covers(e *v1.Endpoint) bool {
	return slices.ContainsFunc(l.bind, func(bind string) bool {
		host, port, err := net.SplitHostPort(bind)
		if err != nil || port != strconv.Itoa(int(e.GetPort())) {
			return false
		}
		at, err := netip.ParseAddr(host)
		return err == nil && at.IsUnspecified() || host == e.GetHost()
	})
}

// find returns the listener for an endpoint of a service, or nil if there is
// none.
func find(all []listener, service string, e *v1.Endpoint) (*listener, error) {
	for _, l := range all {
		if !l.covers(e) {
			continue
		}
		if want := protocols[service]; !strings.EqualFold(l.protocol, want) {
			return nil, fmt.Errorf("Stalwart's listener %q speaks %s on port %d, and %s needs %s: correct the endpoint of %s in this agent's config, or the listener",
				l.name, l.protocol, e.GetPort(), service, want, service)
		}
		if l.implicitTLS != (e.GetTls() == v1.Tls_TLS_IMPLICIT) {
			word := map[bool]string{true: "implicit", false: "starttls` or `tls: none"}[l.implicitTLS]
			return nil, fmt.Errorf("Stalwart's listener %q on port %d needs `tls: %s` in the endpoint of %s in this agent's config", l.name, e.GetPort(), word, service)
		}
		return &l, nil
	}
	return nil, nil
}

// missingListeners returns the listeners that must be added for the endpoints. If
// anyAddress is true, they listen at all addresses of a host.
func missingListeners(all []listener, services []*v1.ServiceClaim, anyAddress bool) ([]listener, error) {
	all = slices.Clone(all)
	var made []listener
	for _, s := range services {
		if _, isTask := tasks[s.GetName()]; protocols[s.GetName()] == "" && !isTask {
			return nil, fmt.Errorf("Stalwart does not serve %s: remove the service from this daemon in this agent's config", s.GetName())
		}
		for _, e := range s.GetEndpoints() {
			l, err := find(all, s.GetName(), e)
			if err != nil {
				return nil, err
			}
			if l != nil {
				continue
			}
			host := e.GetHost()
			if _, err := netip.ParseAddr(host); err != nil || anyAddress {
				host = "::"
			}
			created := listener{
				name: fmt.Sprintf("roster-%s-%d", s.GetName(), e.GetPort()), protocol: protocols[s.GetName()],
				implicitTLS: e.GetTls() == v1.Tls_TLS_IMPLICIT,
				bind:        []string{hostport.Join(host, e.GetPort())},
			}
			all, made = append(all, created), append(made, created)
		}
	}
	return made, nil
}

// closedListeners returns the listeners whose services are all closed. It ignores
// listeners that no configured service uses.
func closedListeners(all []listener, services []*v1.ServiceClaim, open []string) []listener {
	return slices.DeleteFunc(slices.Clone(all), func(l listener) bool {
		here, opened := l.services(services, open)
		return len(here) == 0 || len(opened) > 0
	})
}

// services returns the services that use the listener, and those of them that are open.
func (l listener) services(all []*v1.ServiceClaim, open []string) (here, opened []string) {
	for _, s := range all {
		if slices.ContainsFunc(s.GetEndpoints(), l.covers) {
			here = append(here, s.GetName())
			if slices.Contains(open, s.GetName()) {
				opened = append(opened, s.GetName())
			}
		}
	}
	return here, opened
}

// rules returns rules that separate JMAP and WebDAV. A listener of only one
// service refuses the other's path. A shared listener refuses the services that
// are not open.
func rules(all []listener, services []*v1.ServiceClaim, open []string) []rule {
	web := slices.DeleteFunc(slices.Clone(services), func(s *v1.ServiceClaim) bool { return paths[s.GetName()] == "" })
	var found []rule
	for _, l := range all {
		here, opened := l.services(web, open)
		for _, s := range web {
			switch name := s.GetName(); {
			case len(opened) == 0 || len(here) == 1 && here[0] == name:
			case slices.Contains(opened, name):
				found = append(found, rule{l.name, paths[name], "200"})
			default:
				found = append(found, rule{l.name, paths[name], "404"})
			}
		}
	}
	return found
}
