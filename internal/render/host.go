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
	// Unknown reports whether it is certain that a name has no address.
	Unknown func(name string) bool
	// Addresses are those from which the host may reach other hosts.
	Addresses []netip.Addr
	// HasIPv6 is true if a program can listen for IPv6 clients.
	HasIPv6 bool
}

func (h Host) caFile() string { return cmp.Or(h.CAFile, caFiles[0]) }

// ThisHost returns the Host on which this process runs.
func ThisHost() Host {
	h := Host{Unknown: func(name string) bool {
		ctx, cancel := context.WithTimeout(context.Background(), lookupWithin)
		defer cancel()
		_, err := net.DefaultResolver.LookupHost(ctx, name)
		failure, is := errors.AsType[*net.DNSError](err)
		return is && failure.IsNotFound
	}}
	withIPv6, _ := os.ReadFile("/proc/net/if_inet6") // a kernel without IPv6 lacks this file
	h.Addresses, h.HasIPv6 = thishost.Addresses(), len(withIPv6) > 0
	if i := slices.IndexFunc(caFiles, func(path string) bool { _, err := os.Stat(path); return err == nil }); i >= 0 {
		h.CAFile = caFiles[i]
	}
	return h
}

// unknownNames returns the names of endpoints that have no address. If no endpoint has one, the
// file is made for another host, and the result is empty.
func (h Host) unknownNames(in *v1.Traffic) []string {
	if h.Unknown == nil {
		return nil
	}
	hosts := make(map[string]bool)
	for _, b := range in.GetBackends() {
		for _, s := range b.GetServers() {
			for _, e := range s.GetEndpoints() {
				hosts[e.GetHost()] = true
			}
		}
	}
	var unknown []string
	var mu sync.Mutex
	var lookups sync.WaitGroup
	for host := range hosts {
		if _, err := netip.ParseAddr(host); err == nil || !isName(host) {
			continue
		}
		lookups.Go(func() {
			if h.Unknown(host) {
				mu.Lock()
				defer mu.Unlock()
				unknown = append(unknown, host)
			}
		})
	}
	if lookups.Wait(); len(unknown) == len(hosts) {
		return nil
	}
	return unknown
}
