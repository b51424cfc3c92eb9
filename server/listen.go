package server

import (
	"context"
	"net"
	"net/netip"

	"roster/internal/thishost"
	"roster/proto/hostport"
	"roster/server/traffic/dns"
)

// listenAddress returns where the member listens for one of its addresses. given is the
// operator's choice, or empty.
func (m *Member) listenAddress(given, address string) string {
	if given == "" {
		given = address
	} else if hostport.IsLoopback(given) && !hostport.IsLoopback(address) {
		m.log.Warn("the member listens on loopback, where other hosts reach it only through a proxy", "listen", given, "address", address)
	}
	if !m.cfg.secure() || m.cfg.Network.Listen != nil {
		return given
	}
	if ip, is := thishost.LoopbackName(context.Background(), given); is {
		return m.widen(given, ip)
	}
	return given
}

// widen returns the port of given on all addresses. If another program has that port at one
// of them, such as a proxy in front of the member, it returns given.
func (m *Member) widen(given string, ip netip.Addr) string {
	_, port, _ := net.SplitHostPort(given)
	if _, err := thishost.FreePort(":" + port); err != nil {
		m.log.Warn("the member listens on loopback, because another program has its port at another address", "address", given, "error", err)
		return given
	}
	m.log.Info("the member's name is a loopback address on this host, so the member listens on all addresses", "address", given, "resolves_to", ip)
	return ":" + port
}

// markHost shows the agent of this host that the member runs here, until ctx ends. A member
// on loopback has no mark: its cluster is a test, whose nodes all share one machine.
func (m *Member) markHost(ctx context.Context) error {
	host, _, _ := net.SplitHostPort(m.identity.Address)
	if hostport.Machine(host) == "" || m.cfg.Network.Listen != nil {
		return nil
	}
	mark, err := thishost.MarkMember(m.identity.ClusterID, m.identity.Address)
	if err != nil {
		m.log.Warn("the agent of this host finds this member only by its address", "error", err)
		return nil
	}
	<-ctx.Done()
	_ = mark.Close() // nothing was written
	return nil
}

// DNSConfig describes a member's DNS port.
type DNSConfig = dns.Config

// openDNS opens the DNS port if the configuration names an address for it.
func (m *Member) openDNS(config DNSConfig) (err error) {
	if config.Listen != "" {
		m.dns, err = dns.New(config, m.machine, m.cfg.Dir, m.log, m.cfg.Network.Listen)
	}
	if m.dns != nil {
		m.dns.Dial, m.peer.DNS = m.cfg.Network.Dial, m.dns
	}
	return err
}

// serveDNS answers on the DNS port until ctx ends.
func (m *Member) serveDNS(ctx context.Context) error {
	if m.dns == nil {
		return nil
	}
	return m.dns.Run(ctx)
}

// DNSAddress returns the address of the DNS port. It is empty if there is no such port.
func (m *Member) DNSAddress() string {
	if m.dns == nil {
		return ""
	}
	return m.dns.Address()
}
