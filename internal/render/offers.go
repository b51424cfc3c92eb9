package render

import (
	"cmp"
	"net/netip"
	"slices"

	"roster/internal/mail/service"
	"roster/internal/mail/trust"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// inbound is the service to which other mail servers send.
const inbound = "smtp-inbound"

// offer is one endpoint at which a backend could reach a node.
type offer struct {
	Server
	endpoint *v1.Endpoint
	// hazards has the worst one first.
	hazards []hazard
	// listed is true if the last file has it.
	listed bool
}

// judge finds the hazards of the endpoints of one backend.
type judge struct {
	b    *Backend
	o    Options
	can  abilities
	last listing
}

// offerOf describes an endpoint of a node.
func (j judge) offerOf(s *v1.BackendServer, e *v1.Endpoint) offer {
	one := offer{Server: newServer(s, e, j.o.Region), endpoint: e}
	var was lastServer
	was, one.listed = j.last.find(s.GetNode(), e)
	if j.b.HTTP && one.TLS && !j.can.own {
		one.setProof(j.proofOf(s, e, was), j.o)
	}
	if !j.b.isChallenge {
		one.hazards = slices.Concat(j.addressHazards(s, e), j.webHazards(one))
	}
	return one
}

// addressHazards returns what follows if the daemon sees the balancer's address for all clients.
func (j judge) addressHazards(s *v1.BackendServer, e *v1.Endpoint) (all []hazard) {
	if e.GetProxyProtocol() != 0 || j.can.own && service.Of(j.b.Service).Trusts {
		return nil
	}
	if setting := trust.Setting(s.GetTrust(), e.GetPort(), j.sources(e)...); setting != "" {
		all = append(all, hazard{v1.RiskKind_RISK_KIND_TRUSTED, oneLine(setting)})
	}
	lacksHeader := trust.NeedsHeader(j.b.Service) && !j.o.AllowOneAddress
	switch {
	case j.can.own: // a template may be for a firewall or for a list of targets
	case lacksHeader && !s.GetTrust().GetAwaitsHeader():
		all = append(all, hazard{kind: v1.RiskKind_RISK_KIND_ONE_ADDRESS})
	case lacksHeader && j.b.Service == inbound: // such a daemon bans no balancer, but it would refuse mail for SPF
		all = append(all, hazard{kind: v1.RiskKind_RISK_KIND_AWAITS_START})
	case trustIsUnknown(s):
		all = append(all, hazard{kind: v1.RiskKind_RISK_KIND_TRUST_UNKNOWN})
	}
	return all
}

// trustIsUnknown reports whether a daemon may trust addresses that its agent has not reported. An agent of 0.5.0
// reports none, and Postfix and Dovecot usually have some.
func trustIsUnknown(s *v1.BackendServer) bool {
	if s.GetTrust() == nil {
		return trust.IsReported(s)
	}
	return s.GetTrust().GetIncomplete()
}

// sources returns the addresses from which this host may reach an endpoint.
func (j judge) sources(e *v1.Endpoint) []netip.Addr {
	switch {
	case j.can.own:
		return nil
	case isLocal(e):
		return loopbackAddresses()
	}
	to, err := netip.ParseAddr(e.GetHost())
	isOtherFamily := func(own netip.Addr) bool { return err == nil && own.Is4() != to.Is4() }
	return slices.DeleteFunc(slices.Clone(j.o.Host.Addresses), isOtherFamily)
}

func loopbackAddresses() []netip.Addr {
	return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
}

// ownAddresses returns all addresses from which this host may reach the servers.
func (c *Config) ownAddresses(o Options) []netip.Addr {
	hasLocal := func(b *Backend) bool {
		return slices.ContainsFunc(b.Servers, func(s Server) bool { return hostport.Machine(s.Host) == "" })
	}
	if slices.ContainsFunc(c.Backends, hasLocal) {
		return append(loopbackAddresses(), o.Host.Addresses...)
	}
	return o.Host.Addresses
}

// isLocal reports whether only the node's own host reaches an endpoint.
func isLocal(e *v1.Endpoint) bool { return hostport.Machine(e.GetHost()) == "" }

// webHazards returns why the passwords in the requests to a server would not be safe.
func (j judge) webHazards(one offer) []hazard {
	if !j.b.HTTP || j.can.own {
		return nil
	}
	isPlain := j.o.HTTPSCert == "" || !one.TLS && !isLocal(one.endpoint)
	if isPlain && !j.o.AllowPlainPasswords {
		return []hazard{{kind: v1.RiskKind_RISK_KIND_PLAIN_PASSWORDS}}
	}
	// Once a server is in the file, the balancer finds out by itself that it cannot verify it.
	if failure := j.o.outcomes[one.Address].failure; one.TLS && !one.listed && failure != "" {
		return []hazard{{v1.RiskKind_RISK_KIND_UNVERIFIED, failure}}
	}
	return nil
}

// wantsTLS reports whether the balancer encrypts again what it has decrypted.
func (j judge) wantsTLS() bool {
	return j.b.HTTP && j.o.HTTPSCert != "" && !j.o.AllowPlainPasswords && !j.can.own
}

// keptRisks has the kinds of hazards that a backend had in the last file. Any of its nodes may have them, so
// that the backend follows a failover.
type keptRisks map[v1.RiskKind]bool

// refuses returns the first hazard of an offer that is new, if it has one.
func (kept keptRisks) refuses(one offer) (_ hazard, refused bool) {
	i := slices.IndexFunc(one.hazards, func(h hazard) bool { return !kept[h.kind] })
	if i < 0 {
		return hazard{}, false
	}
	return one.hazards[i], true
}

// best returns the offer that a backend prefers. One that takes a PROXY header is meant for the balancer.
func (j judge) best(offers []offer, kept keptRisks) offer {
	rank := func(one offer) int {
		_, refused := kept.refuses(one)
		lacksTLS := j.wantsTLS() && !one.TLS
		return badness(isLocal(one.endpoint), refused, len(one.hazards) > 0, lacksTLS, one.Proxy == 0, one.TLS)
	}
	return slices.MinFunc(offers, func(a, b offer) int { return cmp.Compare(rank(a), rank(b)) })
}
