package trust

import (
	"net/netip"
	"slices"

	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// A port with the header helps only once the balancer uses it. The old port stays open, so that no client fails
// meanwhile. A daemon is safe when that port no longer trusts the balancer, or when a renderer writes the
// balancer's config: the renderer then reports each trusting port that it still uses.

// OldPorts are the ports at which one setting trusts some balancers, although there are ports with the header.
type OldPorts struct {
	Setting   string
	Balancers []string
	// Ports get no header. HeaderPorts are for the same clients.
	Ports, HeaderPorts []uint32
}

// StillTrusting returns the old ports of a daemon that a trusted balancer may still use. rendered has the
// addresses of the balancers that have a renderer.
func StillTrusting(t *v1.AddressTrust, claims []*v1.ServiceClaim, rendered []netip.Addr) (all []OldPorts) {
	lacksRenderer := func(balancer string) bool {
		network, _ := Network(balancer) // an invalid one has no address
		return !slices.ContainsFunc(rendered, network.Contains)
	}
	for _, l := range t.GetLists() {
		old := OldPorts{Setting: l.GetSetting(), Balancers: slice.Filter(l.GetBalancers(), lacksRenderer)}
		for _, claim := range claims {
			if !service.Of(claim.GetName()).Trusts {
				old.add(claim.GetEndpoints(), l.GetPorts())
			}
		}
		if len(old.Ports) > 0 {
			all = append(all, old)
		}
	}
	return all
}

// add notes the endpoints of one service that are at a trusting port, and have a port with the header beside them.
func (old *OldPorts) add(endpoints []*v1.Endpoint, trusting []uint32) {
	for _, e := range endpoints {
		header := headerPortFor(e, endpoints)
		isReached := slices.ContainsFunc(old.Balancers, func(balancer string) bool { return reaches(balancer, e) })
		isOld := e.GetProxyProtocol() == 0 && header != 0 && slices.Contains(trusting, e.GetPort())
		if isOld && isReached && !slices.Contains(old.Ports, e.GetPort()) {
			old.Ports, old.HeaderPorts = append(old.Ports, e.GetPort()), append(old.HeaderPorts, header)
		}
	}
}

// reaches reports whether a balancer can dial an endpoint. Only one on the same host reaches loopback.
func reaches(balancer string, e *v1.Endpoint) bool {
	network, _ := Network(balancer) // an invalid one is not on this host
	return hostport.Machine(e.GetHost()) != "" || network.Addr().IsLoopback()
}
