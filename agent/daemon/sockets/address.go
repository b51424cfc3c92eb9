package sockets

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"roster/internal/slice"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// lookupTimeout is short, so that a host without DNS still finds its sockets
// quickly.
const lookupTimeout = time.Second

// Addresses returns the addresses of this host that an endpoint's host name stands for.
// It returns nothing if there is none, for example with address translation, without
// DNS, or if /etc/hosts maps the name to 127.0.1.1. Callers then match the endpoint's
// port at every address except loopback.
func Addresses(host string) []netip.Addr {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil
	}
	local := sync.OnceValue(localAddresses)
	var here []netip.Addr
	for _, ip := range found {
		ip = ip.Unmap().WithZone("")
		if ip.IsLoopback() && hostport.IsLoopbackHost(host) || slices.Contains(local(), ip) {
			here = append(here, ip)
		}
	}
	return here
}

// localAddresses returns the addresses of this host, apart from loopback addresses.
func localAddresses() (all []netip.Addr) {
	found, _ := net.InterfaceAddrs() // without the list, no address is known
	for _, a := range found {
		if network, err := netip.ParsePrefix(a.String()); err == nil && !network.Addr().IsLoopback() {
			all = append(all, network.Addr())
		}
	}
	return all
}

// Among returns the sockets that are at one of the endpoints. It lets callers reuse one
// socket list, which is expensive to get on a busy host.
func Among(all []Socket, endpoints []*v1.Endpoint) []Socket {
	return slice.Filter(all, matcher(endpoints))
}

// matcher returns a function that reports whether a socket is at one of the endpoints.
func matcher(endpoints []*v1.Endpoint) func(Socket) bool {
	// Each host is resolved once, and only if a socket has the endpoint's port.
	resolved := make(map[string][]netip.Addr)
	atHost := func(ip netip.Addr, host string) bool {
		addresses, known := resolved[host]
		if !known {
			addresses = Addresses(host)
			resolved[host] = addresses
		}
		return slices.Contains(addresses, ip) || len(addresses) == 0 && !ip.IsLoopback()
	}
	return func(s Socket) bool {
		return slices.ContainsFunc(endpoints, func(e *v1.Endpoint) bool {
			return e.GetPort() == s.Port && (s.IP.IsUnspecified() || atHost(s.IP, e.GetHost()))
		})
	}
}
