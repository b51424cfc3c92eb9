package render

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"roster/internal/thishost"
	v1 "roster/proto/roster/v1"
)

// lookupWithin limits the lookups for one file.
const lookupWithin = 2 * time.Second

// caFiles are the lists of trusted authorities of Debian, Red Hat and SUSE.
var caFiles = []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}

// Host answers what a config must know about the balancer's host. The zero value is a Debian
// host on which every name has an address.
type Host struct {
	// CAFile has the authorities that the host trusts.
	CAFile string
	// LookUp returns the addresses of a name. isUnknown is true if it is certain that the name has none.
	LookUp func(name string) (_ []netip.Addr, isUnknown bool)
	// Addresses are those from which the host may reach other hosts.
	Addresses []netip.Addr
	// Source returns the address from which the host connects to an address, or "". It may be nil.
	Source func(address string) string
	// HasIPv6 is true if a program can listen for IPv6 clients.
	HasIPv6 bool
	// NginxVersion returns what `nginx -v` prints, or "". It may be nil.
	NginxVersion func() string
}

func (h Host) caFile() string { return cmp.Or(h.CAFile, caFiles[0]) }

// ThisHost returns the Host on which this process runs.
func ThisHost() Host {
	h := Host{LookUp: func(name string) ([]netip.Addr, bool) {
		ctx, cancel := context.WithTimeout(context.Background(), lookupWithin)
		defer cancel()
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
		failure, is := errors.AsType[*net.DNSError](err)
		return found, is && failure.IsNotFound
	}}
	h.NginxVersion = sync.OnceValue(askNginx)
	withIPv6, _ := os.ReadFile("/proc/net/if_inet6") // a kernel without IPv6 lacks this file
	h.Addresses, h.HasIPv6, h.Source = thishost.Addresses(), len(withIPv6) > 0, sourceFor
	if i := slices.IndexFunc(caFiles, func(path string) bool { _, err := os.Stat(path); return err == nil }); i >= 0 {
		h.CAFile = caFiles[i]
	}
	return h
}

// sourceFor asks the kernel for the route to an address. That sends no packet.
func sourceFor(address string) string {
	conn, err := net.DialTimeout("udp", address, lookupWithin)
	if err != nil {
		return ""
	}
	defer func() { _ = conn.Close() }()
	host, _, _ := net.SplitHostPort(conn.LocalAddr().String()) // it has a port
	return host
}

// lookUpNames returns the addresses of the endpoints' names, and the names that have none. If no endpoint has one,
// the file is made for another host, and both results are empty.
func (h Host) lookUpNames(in *v1.Traffic) (addresses map[string][]netip.Addr, unknown []string) {
	if h.LookUp == nil {
		return nil, nil
	}
	hosts := make(map[string]bool)
	for _, b := range in.GetBackends() {
		for _, s := range b.GetServers() {
			for _, e := range s.GetEndpoints() {
				hosts[e.GetHost()] = true
			}
		}
	}
	addresses = make(map[string][]netip.Addr)
	var mu sync.Mutex
	var lookups sync.WaitGroup
	for host := range hosts {
		if _, err := netip.ParseAddr(host); err == nil || !isName(host) {
			continue
		}
		lookups.Go(func() {
			found, isUnknown := h.LookUp(host)
			mu.Lock()
			defer mu.Unlock()
			if addresses[host] = found; isUnknown {
				unknown = append(unknown, host)
			}
		})
	}
	if lookups.Wait(); len(unknown) == len(hosts) {
		return nil, nil
	}
	return addresses, unknown
}
