package sockets

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/ti-mo/conntrack"
	"golang.org/x/sys/unix"

	v1 "roster/proto/roster/v1"
)

// trackedEstablished is TCP_CONNTRACK_ESTABLISHED of linux/netfilter/nf_conntrack_tcp.h.
const trackedEstablished = 3

// forward is a connection to this host whose destination the kernel translates, for example
// to a container. The kernel remembers it for about two minutes after its end.
type forward struct {
	// dialed is the address that the client connected to.
	dialed Socket
	// server and client are the addresses of the connection as the daemon sees them.
	server, client netip.AddrPort
	open           bool
}

// listForwards returns the translated connections that a daemon has accepted.
func listForwards() ([]forward, error) {
	// Every user may read this file. It is missing if the kernel tracks no connections.
	count, err := os.ReadFile("/proc/sys/net/netfilter/nf_conntrack_count")
	if errors.Is(err, fs.ErrNotExist) || strings.TrimSpace(string(count)) == "0" {
		return nil, nil
	}
	conn, err := conntrack.Dial(nil)
	if err != nil {
		return nil, fmt.Errorf("listing translated connections: %w", err)
	}
	defer func() { _ = conn.Close() }()
	flows, err := conn.DumpFilter(conntrack.NewFilter().Status(conntrack.StatusDstNAT), nil)
	if err != nil {
		return nil, fmt.Errorf("listing translated connections: %w", err)
	}
	var all []forward
	local := localAddresses()
	for _, f := range flows {
		to, back := f.TupleOrig, f.TupleReply
		// Linux before 5.15 ignores the filter.
		if !f.Status.DstNAT() || !f.Status.Assured() || to.Proto.Protocol != unix.IPPROTO_TCP ||
			!to.IP.DestinationAddress.IsLoopback() && !slices.Contains(local, to.IP.DestinationAddress) {
			continue
		}
		all = append(all, forward{
			dialed: Socket{IP: to.IP.DestinationAddress, Port: uint32(to.Proto.DestinationPort)},
			server: netip.AddrPortFrom(back.IP.SourceAddress, back.Proto.SourcePort),
			client: netip.AddrPortFrom(back.IP.DestinationAddress, back.Proto.DestinationPort),
			open:   f.ProtoInfo.TCP != nil && f.ProtoInfo.TCP.State == trackedEstablished,
		})
	}
	return all, nil
}

// forwardsAt returns those of the connections that were made to one of the endpoints.
func forwardsAt(all []forward, endpoints []*v1.Endpoint) []forward {
	at := matcher(endpoints)
	return slices.DeleteFunc(slices.Clone(all), func(f forward) bool { return !at(f.dialed) })
}

// Forwarded reports whether this host has lately forwarded a connection at each of the
// endpoints to a daemon. Such a daemon needs no listener on the host.
func Forwarded(endpoints []*v1.Endpoint) bool {
	all, _ := listForwards() // without the list, nothing is known to be forwarded
	return !slices.ContainsFunc(endpoints, func(e *v1.Endpoint) bool { return len(forwardsAt(all, []*v1.Endpoint{e})) == 0 })
}
