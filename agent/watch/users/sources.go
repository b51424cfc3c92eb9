package users

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// Dovecot passes logins and deliveries on from the host's peer address. But doveadm cannot choose its address,
// so the kernel takes that of the route. The two differ if the peer address is a secondary one. So each host
// reports its addresses, and its peers admit them all.

// findSources reports from which addresses this host connects to the known hosts.
func (k *Keeper) findSources(context.Context) {
	k.mu.Lock()
	addresses := addressesAfter(k.addresses, k.newest)
	k.mu.Unlock()
	if len(addresses) > 0 {
		sources := k.cfg.Sources(k.cfg.Address, addresses)
		k.update(func(r *v1.UserReport) { r.Sources = sources })
	}
}

// sourcesFor is the value of Config.Sources on a real host. It sends no packet.
func sourcesFor(own string, peers []string) []string {
	first, err := netip.ParseAddrPort(own)
	if err != nil {
		return nil // the guard reports that
	}
	all := []string{plain(first.Addr()).String()}
	for _, peer := range peers {
		from, found := sourceFor(peer)
		if found && len(all) < usergroup.MaxSources && !slices.Contains(all, from) {
			all = append(all, from)
		}
	}
	slices.Sort(all)
	return all
}

// sourceFor returns the address that the kernel chooses for a connection to an IP address with a port.
func sourceFor(peer string) (from string, found bool) {
	to, err := netip.ParseAddrPort(peer)
	if err != nil {
		return "", false
	}
	route, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(to))
	if err != nil {
		return "", false
	}
	defer func() { _ = route.Close() }()
	local, err := netip.ParseAddrPort(route.LocalAddr().String())
	return plain(local.Addr()).String(), err == nil
}
