package gate

import (
	"net/netip"
	"slices"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

// place is a port that the table can close, at one address of this host, or at
// every address if the address is missing.
type place = netip.AddrPort

// overlap reports whether two places have a port and an address in common.
func overlap(a, b place) bool {
	return a.Port() == b.Port() && (a.Addr() == b.Addr() || !a.Addr().IsValid() || !b.Addr().IsValid())
}

// places has the endpoints of a daemon's services and their current addresses
// on this host.
type places struct {
	services []*v1.ServiceClaim
	at       map[*v1.Endpoint][]place
}

func resolve(services []*v1.ServiceClaim) places {
	p := places{services: services, at: make(map[*v1.Endpoint][]place)}
	addresses := make(map[string][]netip.Addr)
	for _, s := range services {
		for _, e := range s.GetEndpoints() {
			if _, known := addresses[e.GetHost()]; !known {
				addresses[e.GetHost()] = sockets.Addresses(e.GetHost())
			}
			for _, ip := range addresses[e.GetHost()] {
				p.at[e] = append(p.at[e], netip.AddrPortFrom(ip, uint16(e.GetPort()))) //nolint:gosec // a port
			}
			if p.at[e] == nil {
				p.at[e] = []place{netip.AddrPortFrom(netip.Addr{}, uint16(e.GetPort()))} //nolint:gosec // a port
			}
		}
	}
	return p
}

// of returns the places of endpoints.
func (p places) of(endpoints ...*v1.Endpoint) []place {
	var all []place
	for _, e := range endpoints {
		all = append(all, p.at[e]...)
	}
	return all
}

// below returns the endpoints where the modes of all services are lower than
// limit.
func (p places) below(limit daemon.Mode, want daemon.Set) []*v1.Endpoint {
	var below []*v1.Endpoint
	var rest []place
	for _, s := range p.services {
		if want[s.GetName()] < limit {
			below = append(below, s.GetEndpoints()...)
		} else {
			rest = append(rest, p.of(s.GetEndpoints()...)...)
		}
	}
	return slices.DeleteFunc(below, func(e *v1.Endpoint) bool {
		return slices.ContainsFunc(p.at[e], func(at place) bool {
			return slices.ContainsFunc(rest, func(r place) bool { return overlap(at, r) })
		})
	})
}

// ended returns the endpoints whose last service was stopped by this change.
// Sessions at other closed endpoints began while the table was missing, and may
// continue.
func (p places) ended(before, want daemon.Set) []*v1.Endpoint {
	now := p.below(daemon.Closed, want)
	if before == nil {
		return now
	}
	was := p.below(daemon.Closed, before)
	return slices.DeleteFunc(now, func(e *v1.Endpoint) bool { return slices.Contains(was, e) })
}
