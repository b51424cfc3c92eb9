package gate

import (
	"net/netip"
	"slices"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

// address is a port that the table can close, at one IP address of this host. Without an
// IP address, it means the port at every address of this host.
type address = netip.AddrPort

// overlap reports whether two addresses have a port and an IP address in common.
func overlap(a, b address) bool {
	return a.Port() == b.Port() && (a.Addr() == b.Addr() || !a.Addr().IsValid() || !b.Addr().IsValid())
}

// addresses has the endpoints of a daemon's services and their current addresses
// on this host.
type addresses struct {
	services []*v1.ServiceClaim
	at       map[*v1.Endpoint][]address
}

func resolve(services []*v1.ServiceClaim) addresses {
	p := addresses{services: services, at: make(map[*v1.Endpoint][]address)}
	ips := make(map[string][]netip.Addr)
	for _, s := range services {
		for _, e := range s.GetEndpoints() {
			if _, known := ips[e.GetHost()]; !known {
				ips[e.GetHost()] = sockets.Addresses(e.GetHost())
			}
			for _, ip := range ips[e.GetHost()] {
				p.at[e] = append(p.at[e], netip.AddrPortFrom(ip, uint16(e.GetPort())))
			}
			if p.at[e] == nil {
				p.at[e] = []address{netip.AddrPortFrom(netip.Addr{}, uint16(e.GetPort()))}
			}
		}
	}
	return p
}

// of returns the addresses of endpoints.
func (p addresses) of(endpoints ...*v1.Endpoint) []address {
	var all []address
	for _, e := range endpoints {
		all = append(all, p.at[e]...)
	}
	return all
}

// closed returns the addresses that the table must close for a set.
func (p addresses) closed(want daemon.Set) []address { return p.of(p.below(daemon.Open, want)...) }

// below returns the endpoints at which every service has a mode lower than limit. The
// order is Absent < Closed < Open, so below(Open, want) returns the endpoints to close.
func (p addresses) below(limit daemon.Mode, want daemon.Set) []*v1.Endpoint {
	var below []*v1.Endpoint
	var rest []address
	for _, s := range p.services {
		if want[s.GetName()] < limit {
			below = append(below, s.GetEndpoints()...)
		} else {
			rest = append(rest, p.of(s.GetEndpoints()...)...)
		}
	}
	return slices.DeleteFunc(below, func(e *v1.Endpoint) bool {
		return slices.ContainsFunc(p.at[e], func(at address) bool {
			return slices.ContainsFunc(rest, func(r address) bool { return overlap(at, r) })
		})
	})
}

// ended returns the endpoints at which all services are Absent in want, but were not in
// before. The caller resets the sessions there. Sessions at endpoints that were already
// Absent began while the table was missing, and may continue.
func (p addresses) ended(before, want daemon.Set) []*v1.Endpoint {
	now := p.below(daemon.Closed, want)
	if before == nil {
		return now
	}
	was := p.below(daemon.Closed, before)
	return slices.DeleteFunc(now, func(e *v1.Endpoint) bool { return slices.Contains(was, e) })
}
