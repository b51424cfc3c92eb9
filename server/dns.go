package server

import (
	"context"

	"roster/server/internal/dns"
)

// DNSConfig describes a member's DNS port.
type DNSConfig = dns.Config

// openDNS opens the DNS port if the configuration names an address for it.
func (m *Member) openDNS() (err error) {
	if m.cfg.DNS.Listen != "" {
		m.dns, err = dns.New(m.cfg.DNS, m.machine, m.cfg.Dir, m.log, m.cfg.Network.Listen)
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
