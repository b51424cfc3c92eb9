package local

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

// Listener has the parts of a Stalwart listener that the driver needs.
type Listener struct {
	ID, Name, Protocol string
	ImplicitTLS        bool
	Bind               []string // address:port
}

// String has all that this driver compares of a listener, apart from its name.
func (l Listener) String() string {
	text := l.Protocol + " at " + strings.Join(l.Bind, ", ")
	if l.ImplicitTLS {
		text += " with implicit TLS"
	}
	return text
}

// covers reports whether the listener accepts connections to an endpoint.
func (l Listener) covers(e *v1.Endpoint) bool {
	return slices.ContainsFunc(l.Bind, func(bind string) bool {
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
func find(all []Listener, service string, e *v1.Endpoint) (*Listener, error) {
	for _, l := range all {
		if !l.covers(e) {
			continue
		}
		if want := Protocols[service]; !strings.EqualFold(l.Protocol, want) {
			return nil, fmt.Errorf("Stalwart's listener %q speaks %s on port %d, and %s needs %s: correct the endpoint of %s in this agent's config, or the listener",
				l.Name, l.Protocol, e.GetPort(), service, want, service)
		}
		if l.ImplicitTLS != (e.GetTls() == v1.Tls_TLS_IMPLICIT) {
			word := map[bool]string{true: "implicit", false: "starttls` or `tls: none"}[l.ImplicitTLS]
			return nil, fmt.Errorf("Stalwart's listener %q on port %d needs `tls: %s` in the endpoint of %s in this agent's config", l.Name, e.GetPort(), word, service)
		}
		return &l, nil
	}
	return nil, nil
}

// MissingListeners returns the listeners that must be added for the endpoints. They listen at all
// addresses, since all nodes share them.
func MissingListeners(all []Listener, services []*v1.ServiceClaim) ([]Listener, error) {
	all = slices.Clone(all)
	var made []Listener
	for _, s := range services {
		if Protocols[s.GetName()] == "" && !IsTask(s.GetName()) {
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
			created := Listener{
				Name: fmt.Sprintf("roster-%s-%d", s.GetName(), e.GetPort()), Protocol: Protocols[s.GetName()],
				ImplicitTLS: e.GetTls() == v1.Tls_TLS_IMPLICIT,
				Bind:        []string{hostport.Join("::", e.GetPort())},
			}
			all, made = append(all, created), append(made, created)
		}
	}
	return made, nil
}

// ClosedListeners returns the listeners whose services are all closed. It ignores
// listeners that no configured service uses.
func ClosedListeners(all []Listener, services []*v1.ServiceClaim, open []string) []Listener {
	return slices.DeleteFunc(slices.Clone(all), func(l Listener) bool {
		here, opened := l.services(services, open)
		return len(here) == 0 || len(opened) > 0
	})
}

// services returns the services that use the listener, and those of them that are open.
func (l Listener) services(all []*v1.ServiceClaim, open []string) (here, opened []string) {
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
