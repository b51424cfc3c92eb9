// Package ports lets a member that joins serve what the other members serve: HTTP and DNS. It owns the
// description of these ports in a member's record, the choice of what a new member takes over, and the files
// that keep this choice in its data folder. It opens no port.
//
// Begin reading at Inherit.
package ports

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Portable returns a listen address in the form of MemberPorts. address is the member's own. All addresses
// and loopback mean the same on each host. Any other host stands for the member itself.
func Portable(listen, address string) string {
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return "" // there is no such port
	}
	ip, _ := netip.ParseAddr(host) // a name gives the zero address
	sameEverywhere := host == "" || ip.IsUnspecified() || hostport.IsLoopbackHost(host)
	if sameEverywhere && host != hostOf(address) {
		return listen
	}
	return port
}

// At returns the listen address for a portable one, on a member whose API has this address.
func At(portable, address string) string {
	if portable == "" || strings.Contains(portable, ":") {
		return portable
	}
	return net.JoinHostPort(hostOf(address), portable)
}

// Inherit returns the ports of a new member with this address, or nil. For HTTP and for DNS, it follows the member
// with the id replaces, or else the first member with such a port. A member that stays on the same host keeps its ports.
func Inherit(members []*v1.Member, address, replaces string) *v1.MemberPorts {
	var models []*v1.MemberPorts
	for _, m := range members {
		switch {
		case m.GetId() == replaces:
			models = slices.Insert(models, 0, m.GetPorts())
		case hostOf(m.GetAddress()) != hostOf(address):
			models = append(models, m.GetPorts())
		}
	}
	web, dns := firstWith(models, (*v1.MemberPorts).GetHttpListen), firstWith(models, (*v1.MemberPorts).GetDnsListen)
	if web == nil && dns == nil {
		return nil
	}
	return &v1.MemberPorts{
		HttpListen: web.GetHttpListen(), DnsListen: dns.GetDnsListen(),
		DnsAllowTransfer: dns.GetDnsAllowTransfer(), DnsNotify: dns.GetDnsNotify(),
		DnsKeyFile: dns.GetDnsKeyFile(), SealedDnsKey: dns.GetSealedDnsKey(),
	}
}

func firstWith(models []*v1.MemberPorts, listen func(*v1.MemberPorts) string) *v1.MemberPorts {
	for _, model := range models {
		if listen(model) != "" {
			return model
		}
	}
	return nil
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // the addresses of members are valid
	return host
}
