package thishost

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"

	"roster/internal/slice"
)

// Facts say at which address other hosts may reach this one.
type Facts struct {
	// Own are the addresses of the host; see Addresses.
	Own []netip.Addr
	// Named are the addresses that the host's name resolves to, on this host.
	Named []netip.Addr
	// Source is the address from which the host reaches a peer. It is zero without a peer.
	Source netip.Addr
}

// Look returns the facts of this host. peers are host:port; the first one with a route counts. Look sends them nothing.
func Look(ctx context.Context, peers []string) Facts {
	facts := Facts{Own: Addresses()}
	if name, err := os.Hostname(); err == nil {
		facts.Named, _ = lookup(ctx, name) // many hosts cannot resolve their own name
	}
	for _, peer := range peers {
		conn, err := (&net.Dialer{Timeout: lookupTimeout}).DialContext(ctx, "udp", peer)
		if err != nil {
			continue
		}
		source, _ := netip.ParseAddrPort(conn.LocalAddr().String()) // it is that of a socket
		facts.Source = source.Addr().Unmap()
		_ = conn.Close() // nothing was sent
		break
	}
	return facts
}

// Candidates returns the addresses among which the facts cannot decide. One address is the answer. It is never
// a name or a loopback address, since both may mean something else on other hosts.
//
// The default route does not decide: it often leads through an interface that the other hosts cannot reach.
// An IPv6 source does not decide either, since it may be a temporary address.
func (f Facts) Candidates() []netip.Addr {
	reachesPeer := slices.Contains(f.Own, f.Source)
	if reachesPeer && f.Source.Is4() {
		return []netip.Addr{f.Source}
	}
	own := f.Own
	if reachesPeer {
		own = slice.Filter(own, netip.Addr.Is6)
	}
	if named := slice.Filter(own, func(ip netip.Addr) bool { return slices.Contains(f.Named, ip) }); len(named) > 0 {
		own = named
	}
	if ipv4 := slice.Filter(own, netip.Addr.Is4); len(ipv4) > 0 {
		return ipv4
	}
	return own
}
