package naming

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"roster/proto/english"
)

// maxDomain is the length of the longest domain name, without its last dot.
const maxDomain = 253

var domainLabel = regexp.MustCompile(`^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$`)

// Domain is the rule for the names of zones, mail domains and name servers. Case and a dot at
// the end do not matter.
func Domain(name string) (message, fix string) {
	bare := strings.TrimSuffix(name, ".")
	if len(bare) > maxDomain {
		return fmt.Sprintf("the domain name has more than %d characters", maxDomain), "shorten it"
	}
	labels := strings.Split(bare, ".")
	if _, err := netip.ParseAddr(bare); err == nil {
		return english.Quote(name) + " is an address, not a domain name", "write a name, as example.org"
	}
	for _, label := range labels {
		if !domainLabel.MatchString(label) {
			return english.Quote(name) + " is not a domain name: each part between dots has 1 to 63 letters, digits and `-`, with no `-` at its ends",
				"write a name as example.org, and an international one in its `xn--` form"
		}
	}
	return "", ""
}

// Absolute returns a domain name in lower case, with a dot at its end.
func Absolute(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) + "." }

// Published returns a host as an address for DNS. ok is false for a name, and for an address
// that a client cannot dial as it is, such as 0.0.0.0 or a link-local one.
func Published(host string) (ip netip.Addr, ok bool) {
	ip, err := netip.ParseAddr(host)
	return ip.Unmap(), err == nil && ip.Zone() == "" && (ip.Unmap().IsGlobalUnicast() || ip.IsLoopback())
}
