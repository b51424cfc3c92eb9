package hostport

import (
	"net"
	"net/netip"
)

// IsLoopbackHost reports whether a host is always this machine. The only accepted name is
// localhost, because other names may later resolve to another address.
func IsLoopbackHost(host string) bool {
	if host == "localhost" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}

// IsLoopback reports whether the host of an address, host:port, is always this
// machine.
func IsLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && IsLoopbackHost(host)
}
