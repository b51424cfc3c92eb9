package server

import (
	"bytes"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
	"roster/server/ports"
	"roster/server/trust/authority"
)

// openPorts opens the ports for DNS and HTTP. For each that no flag names, it opens the one that the member
// inherited when it joined. If an inherited port cannot be opened, the member still starts.
func (m *Member) openPorts() error {
	if err := m.openDNS(m.cfg.DNS); err != nil {
		return err
	}
	if err := m.openWeb(m.cfg.HTTPListen); err != nil {
		return err
	}
	inherited, err := ports.Load(m.cfg.Dir)
	if err != nil {
		return err
	}
	if m.cfg.DNS.Listen == "" {
		m.cfg.DNS = DNSConfig{
			Listen:        ports.At(inherited.GetDnsListen(), m.Address()),
			AllowTransfer: inherited.GetDnsAllowTransfer(), KeyFile: inherited.GetDnsKeyFile(), Notify: inherited.GetDnsNotify(),
		}
		m.warnOfInherited("DNS", m.openDNS(m.cfg.DNS))
	}
	if m.cfg.HTTPListen == "" {
		m.cfg.HTTPListen = ports.At(inherited.GetHttpListen(), m.Address())
		m.warnOfInherited("HTTP", m.openWeb(m.cfg.HTTPListen))
	}
	if m.dns != nil && m.signer != nil && m.cfg.DNS.KeyFile != "" {
		m.dnsKey, err = os.ReadFile(m.cfg.DNS.KeyFile)
	}
	return err
}

func (m *Member) warnOfInherited(protocol string, err error) {
	if err != nil {
		m.log.Error("this member does not serve "+protocol+" as the others do", "settings", ports.File(m.cfg.Dir), "error", err)
	}
}

// ownPorts returns the ports for this member's record, or nil. known is what the record has now.
func (m *Member) ownPorts(known *v1.MemberPorts) *v1.MemberPorts {
	own, address := &v1.MemberPorts{}, m.raft.Addresses().API
	if m.web != nil {
		own.HttpListen = ports.Portable(m.cfg.HTTPListen, address)
	}
	if dns := m.cfg.DNS; m.dns != nil {
		own.DnsListen, own.DnsAllowTransfer, own.DnsNotify = ports.Portable(dns.Listen, address), dns.AllowTransfer, dns.Notify
		if dns.KeyFile != "" {
			own.DnsKeyFile, _ = filepath.Abs(dns.KeyFile) // the file was read, so there is a working folder
			own.SealedDnsKey = m.sealedDNSKey(known.GetSealedDnsKey())
		}
	}
	if proto.Size(own) == 0 {
		return nil
	}
	return own
}

// sealedDNSKey returns the TSIG key for the record, or nil if the member cannot seal it. Each sealing gives
// other bytes, so it returns known if that has the key.
func (m *Member) sealedDNSKey(known []byte) []byte {
	if m.dnsKey == nil {
		return nil
	}
	if key, err := authority.UnsealSecret(m.cfg.Dir, known); err == nil && bytes.Equal(key, m.dnsKey) {
		return known
	}
	sealed, _ := authority.SealSecret(m.cfg.Dir, m.dnsKey) // a member without the unsealing key warns of that elsewhere
	return sealed
}
