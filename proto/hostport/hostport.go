// Package hostport parses addresses that people type, as host:port. Its errors say what
// to write instead. It also recognises loopback addresses, the only ones that need no certificates.
// Its functions have no side effects.
package hostport

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Split is like net.SplitHostPort, but its error suggests the right address.
func Split(address string) (host, port string, err error) {
	host, port, err = net.SplitHostPort(address)
	if err != nil {
		return "", "", fmt.Errorf("%q is not host:port; fix: write %s", address, meant(address))
	}
	return host, port, nil
}

// Join returns the address of a host and a port.
func Join(host string, port uint32) string {
	return net.JoinHostPort(host, strconv.FormatUint(uint64(port), 10))
}

// meant returns what the user probably meant by an address that is not host:port.
func meant(address string) string {
	bare := strings.Trim(address, "[]")
	if at := strings.LastIndex(bare, ":"); at > 0 {
		// The last part of an IPv6 address without brackets may be the port.
		if ip, err := netip.ParseAddr(strings.Trim(bare[:at], "[]")); err == nil && ip.Is6() && validPort(bare[at+1:]) {
			return "[" + ip.String() + "]:" + bare[at+1:]
		}
	}
	if ip, err := netip.ParseAddr(bare); err == nil && ip.Is6() {
		return "[" + ip.String() + "]:PORT"
	}
	if bare != "" && !strings.ContainsAny(bare, ":/ ") {
		return bare + ":PORT"
	}
	return "a host name or address and its port, as 10.0.0.1:7401 or [2001:db8::1]:7401"
}

func validPort(port string) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}

// Check returns an error if others cannot dial an address.
func Check(address string) error {
	host, port, err := Split(address)
	switch {
	case err != nil:
		return err
	case host == "":
		return fmt.Errorf("%q has no host; fix: name the one that others reach, as 10.0.0.1:%s", address, port)
	case !validPort(port):
		return fmt.Errorf("%q: port %q is not a number from 1 to 65535", address, port)
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsUnspecified() {
		return fmt.Errorf("%q is every address of a host; fix: name the one that others reach", address)
	}
	return nil
}

// Machine returns a host in a uniform spelling. It returns an empty string if the host does
// not identify one machine: loopback addresses, and addresses such as 0.0.0.0. Names are not
// resolved, since a decision to stop a host must not depend on DNS.
func Machine(host string) string {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	ip, err := netip.ParseAddr(host)
	switch {
	case err != nil && (host == "localhost" || strings.HasSuffix(host, ".localhost")):
		return ""
	case err != nil:
		return host
	case ip.Unmap().IsLoopback(), ip.Unmap().IsUnspecified():
		return ""
	}
	return ip.Unmap().String()
}
