package zone

import (
	"fmt"
	"maps"
	"slices"
)

// Text returns the zone as a master file (RFC 1035).
func (z *Zone) Text() []byte {
	text := fmt.Appendf(nil, "$ORIGIN %s\n$TTL %d\n%s %d IN SOA %s %s %d %d %d %d %d\n",
		z.Origin, z.TTL, z.Origin, z.TTL, z.NameServers[0], z.Mailbox(), z.Serial, Refresh, Retry, Expire, z.TTL)
	for _, server := range z.NameServers {
		text = fmt.Appendf(text, "%s %d IN NS %s\n", z.Origin, FixedTTL, server)
	}
	for _, name := range slices.Sorted(maps.Keys(z.Addresses)) {
		for _, ip := range z.Addresses[name] {
			kind := "A"
			if ip.Is6() {
				kind = "AAAA"
			}
			text = fmt.Appendf(text, "%s %d IN %s %s\n", name, z.TTL, kind, ip)
		}
	}
	return text
}
