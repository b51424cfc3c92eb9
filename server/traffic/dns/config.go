package dns

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"

	"roster/proto/hostport"
)

// Config has the flags of the DNS port. They are not in the topology, so that the key is not in
// the log, in snapshots, or readable by viewers.
type Config struct {
	// Listen is the address of the port, host:port. If it is empty, the member has no DNS port.
	Listen string
	// AllowTransfer has the addresses and networks that may transfer the zone.
	AllowTransfer []string
	// KeyFile has the TSIG key that a transfer needs. With AllowTransfer, a transfer needs both.
	// With neither, all transfers are refused.
	KeyFile string
	// Notify has the addresses of the secondaries. The default port is 53.
	Notify []string
}

// settings is a Config that was read.
type settings struct {
	allow  []netip.Prefix
	notify []netip.AddrPort
	// key is nil without a key file.
	key *key
}

// Validate reports every fault at once.
func (c Config) Validate() error {
	_, err := c.parse()
	return err
}

func (c Config) parse() (s settings, _ error) {
	if c.Listen == "" {
		if len(c.AllowTransfer)+len(c.Notify) > 0 || c.KeyFile != "" {
			return s, errors.New("--dns-allow-transfer, --dns-tsig-key and --dns-notify need a DNS port; fix: add --dns-listen ADDRESS")
		}
		return s, nil
	}
	var faults []error
	if _, port, err := hostport.Split(c.Listen); err != nil {
		faults = append(faults, fmt.Errorf("--dns-listen: %w", err))
	} else if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		faults = append(faults, fmt.Errorf("--dns-listen: %q is not a port; fix: write a number, as 10.0.0.1:5300", port))
	}
	for _, text := range c.AllowTransfer {
		network, err := netip.ParsePrefix(text)
		if ip, notOne := netip.ParseAddr(text); notOne == nil {
			network, err = ip.Unmap().Prefix(ip.Unmap().BitLen())
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("--dns-allow-transfer: %q is not an IP address or a network; fix: write it as 192.0.2.53 or 192.0.2.0/24", text))
		}
		s.allow = append(s.allow, network)
	}
	for _, text := range c.Notify {
		to, err := netip.ParseAddrPort(text)
		if err != nil {
			to, err = netip.ParseAddrPort(net.JoinHostPort(text, "53"))
		}
		if err != nil || to.Port() == 0 || to.Addr().IsUnspecified() {
			faults = append(faults, fmt.Errorf("--dns-notify: %q is not the IP address of a secondary; fix: write it as 192.0.2.53 or [2001:db8::53]:5300", text))
		}
		s.notify = append(s.notify, to)
	}
	if c.KeyFile != "" {
		text, err := os.ReadFile(c.KeyFile)
		if err == nil {
			s.key, err = parseKey(text)
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("--dns-tsig-key %s: %w; fix: name a file that the member can read, with the output of `tsig-keygen roster`", c.KeyFile, err))
		}
	} else if len(c.Notify) > 0 && len(c.AllowTransfer) == 0 {
		faults = append(faults, errors.New("--dns-notify names secondaries, but they may not transfer the zone; fix: add --dns-tsig-key FILE or --dns-allow-transfer ADDRESS"))
	}
	return s, errors.Join(faults...)
}
