// Package trust says whether a mail server trusts the address of a balancer. Without a PROXY header, all
// clients of that balancer would get the same trust. Agents, members and renderers share these rules.
//
// The package must not know one mail server, or how a balancer is configured. It is pure.
package trust

import (
	"net/netip"
	"slices"
	"strings"

	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

// Not begins an entry of a list that is excepted from the entries after it.
const Not = "!"

// Network reads an address or a network.
func Network(text string) (_ netip.Prefix, valid bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return Single(ip), true
	}
	network, err := netip.ParsePrefix(text)
	return network.Masked(), err == nil
}

// Text is the reverse of Network.
func Text(network netip.Prefix) string {
	if network.IsSingleIP() {
		return network.Addr().String()
	}
	return network.String()
}

// Single returns the network that has only one address.
func Single(ip netip.Addr) netip.Prefix {
	ip = ip.Unmap().WithZone("")
	return netip.PrefixFrom(ip, ip.BitLen())
}

// Has reports whether a list trusts a balancer, which is known by its address or by its network. The first
// entry that has the whole balancer decides.
//
// A smaller network inside that of the balancer counts too, since the balancer may be there. A single address
// does not: nodes list each other like that.
func Has(list []string, balancer netip.Prefix) bool {
	for _, entry := range list {
		text, isException := strings.CutPrefix(entry, Not)
		network, valid := Network(text)
		switch {
		case !valid, !network.Overlaps(balancer):
		case network.Bits() <= balancer.Bits():
			return !isException
		case !isException && !network.IsSingleIP():
			return true
		}
	}
	return false
}

// Setting returns the name of the setting by which a port trusts a balancer, or "". The balancers are those
// that the agent knows, and those at some further addresses.
func Setting(t *v1.AddressTrust, port uint32, further ...netip.Addr) string {
	for _, l := range t.GetLists() {
		isListed := func(ip netip.Addr) bool { return Has(l.GetNetworks(), Single(ip)) }
		if slices.Contains(l.GetPorts(), port) && (len(l.GetBalancers()) > 0 || slices.ContainsFunc(further, isListed)) {
			return l.GetSetting()
		}
	}
	return ""
}

// IsReported reports whether a current agent says which addresses a server trusts. It may not have done so yet.
func IsReported(s *v1.BackendServer) bool {
	return s.GetTrust() != nil || s.GetSoftware() == "postfix" || s.GetSoftware() == "dovecot"
}

// NeedsHeader reports whether a service can only tell its clients apart by the PROXY header. HTTP has
// headers of its own, and LMTP treats all clients alike.
func NeedsHeader(name string) bool {
	traits := service.Of(name)
	return traits.Known && !traits.Web && name != "lmtp"
}

// Alike reports whether two endpoints take the same clients.
func Alike(a, b *v1.Endpoint) bool {
	return (a.GetTls() == v1.Tls_TLS_IMPLICIT) == (b.GetTls() == v1.Tls_TLS_IMPLICIT)
}

// Exposed returns the services of a daemon that a known balancer can only reach at a port that trusts it, and
// the first setting that says so. It leaves out the services that a balancer offers only on request.
func Exposed(t *v1.AddressTrust, claims []*v1.ServiceClaim) (services []string, setting string) {
	for _, claim := range claims {
		found := settingWithoutHeader(t, claim.GetEndpoints())
		if found == "" || service.Of(claim.GetName()).Trusts {
			continue
		}
		services = append(services, claim.GetName())
		if setting == "" {
			setting = found
		}
	}
	return services, setting
}

func settingWithoutHeader(t *v1.AddressTrust, endpoints []*v1.Endpoint) string {
	for _, e := range endpoints {
		if setting := Setting(t, e.GetPort()); setting != "" && headerPortFor(e, endpoints) == 0 {
			return setting
		}
	}
	return ""
}

// headerPortFor returns the port among some endpoints that takes the clients of e with the header, or 0.
func headerPortFor(e *v1.Endpoint, endpoints []*v1.Endpoint) uint32 {
	for _, other := range endpoints {
		if Alike(e, other) && other.GetProxyProtocol() != 0 {
			return other.GetPort()
		}
	}
	return 0
}
