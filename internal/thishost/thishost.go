// Package thishost has what members, agents and commands ask the host that they run on: its addresses, the
// members that run on it, its free ports, and the locks of its files. A host is a network namespace. No function
// needs any rights. The package holds no state. Linux only.
package thishost

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"time"

	"roster/proto/hostport"
)

// lookupTimeout is short, since callers can continue without DNS.
const lookupTimeout = 2 * time.Second

// MarkMember shows other processes of this host that the member with this API address runs
// here, until the result is closed or the process ends. It works behind address
// translation, where the address is on no interface of the host.
func MarkMember(clusterID, address string) (io.Closer, error) {
	return net.ListenPacket("unixgram", markName(clusterID, address))
}

// HasMember reports whether a process of this host holds the Mark.
func HasMember(clusterID, address string) bool {
	conn, err := net.Dial("unixgram", markName(clusterID, address))
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// markName returns the name of an abstract socket, which has at most 107 bytes.
func markName(clusterID, address string) string {
	return fmt.Sprintf("@roster-member-%x", sha256.Sum256([]byte(clusterID+" "+address)))
}

// Addresses returns the addresses of this host that identify it: not loopback, and not link-local.
func Addresses() (own []netip.Addr) {
	all, _ := net.InterfaceAddrs() // without them, nothing is known to be here
	for _, a := range all {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
			own = append(own, prefix.Addr())
		}
	}
	return own
}

// Resolve returns the addresses that other hosts may use for a name or an address. It
// returns none for localhost and loopback addresses, since a test cluster has all its
// members and agents there. For any other name that resolves to loopback, it returns Own:
// Debian maps the host's own name to 127.0.1.1.
func Resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	found, err := lookup(ctx, host)
	if slices.ContainsFunc(found, netip.Addr.IsLoopback) {
		found = append(slices.DeleteFunc(found, netip.Addr.IsLoopback), Addresses()...)
	}
	return found, err
}

// LoopbackName returns the loopback address that the name in host:port resolves to on this
// host. Other hosts resolve such a name to another address, so a member must not listen at
// it alone. The result is false for localhost, and for a host that is not a name.
func LoopbackName(ctx context.Context, address string) (netip.Addr, bool) {
	host, _, _ := net.SplitHostPort(address)
	found, _ := lookup(ctx, host) // the caller gets this error again when it uses the address
	if i := slices.IndexFunc(found, netip.Addr.IsLoopback); i >= 0 {
		return found[i], true
	}
	return netip.Addr{}, false
}

func lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	machine := hostport.Machine(host)
	if machine == "" {
		return nil, nil
	}
	if ip, err := netip.ParseAddr(machine); err == nil {
		return []netip.Addr{ip}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i, ip := range found {
		found[i] = ip.Unmap()
	}
	return found, err
}
