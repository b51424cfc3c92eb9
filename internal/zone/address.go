package zone

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// MostAddresses is how many addresses of each family a name has at most. By default, BIND refuses
// a whole zone that has more records of one name and type.
const MostAddresses = 100

// publisher decides which names exist, and which addresses stand for a server.
type publisher struct {
	dns    *v1.Dns
	origin string
	// backends get a name. clashes get none, because another one has it.
	backends, clashes []backend
	// aliases are the backends under their further names.
	aliases []backend
	// former are the backends from before an upgrade, under each of their names. They keep these names.
	former []backend
	// oneHost is true if no endpoint has an address that other hosts reach, as in a test cluster.
	// Only then are loopback addresses published.
	oneHost bool
}

type backend struct {
	*v1.Backend
	label string
}

// those returns the servers for which a condition holds.
func (b backend) those(holds func(*v1.BackendServer) bool) []*v1.BackendServer {
	return slices.DeleteFunc(slices.Clone(b.GetServers()), func(s *v1.BackendServer) bool { return !holds(s) })
}

// isMain reports whether the name of the service leads to the backend.
func (b backend) isMain() bool {
	return b.GetName() == b.GetService() || slices.Contains(b.GetAliases(), b.GetService())
}

func newPublisher(c *v1.Traffic) *publisher {
	d := c.GetDns()
	p := &publisher{dns: d, origin: naming.Absolute(d.GetZone()), oneHost: true}
	taken := map[string]bool{membersLabel: true}
	for _, b := range c.GetBackends() {
		dialled := false
		for _, s := range b.GetServers() {
			for _, e := range s.GetEndpoints() {
				ip, ok := naming.Published(e.GetHost())
				dialled, p.oneHost = true, p.oneHost && (!ok || ip.IsLoopback())
			}
		}
		switch named := (backend{b, label(b.GetName())}); {
		case !dialled, len(d.GetServices()) > 0 && !slices.Contains(d.GetServices(), b.GetService()):
		case taken[named.label]:
			p.clashes = append(p.clashes, named)
		default:
			p.backends, taken[named.label] = append(p.backends, named), true
		}
	}
	p.addAliases(taken)
	for _, b := range c.GetFormerBackends() {
		for _, name := range append([]string{b.GetName()}, b.GetAliases()...) {
			p.former = append(p.former, backend{b, label(name)})
		}
	}
	return p
}

func (p *publisher) addAliases(taken map[string]bool) {
	for _, b := range p.backends {
		for _, alias := range b.GetAliases() {
			if b.label = label(alias); !taken[b.label] {
				p.aliases, taken[b.label] = append(p.aliases, b), true
			}
		}
	}
}

func (p *publisher) name(b backend) string { return b.label + "." + p.origin }

// Why an endpoint is not published. These words are arguments of reasons.
const (
	needsProxy  = "proxy"
	notAnIP     = "name"
	unreachable = "unreachable"
)

// address returns the address of an endpoint, or why clients must not get it.
func (p *publisher) address(e *v1.Endpoint) (ip netip.Addr, whyNot string) {
	ip, ok := naming.Published(e.GetHost())
	switch {
	case e.GetProxyProtocol() != v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED:
		return ip, needsProxy
	case !ip.IsValid():
		// Members could resolve a name differently, and then have two zones with one serial.
		return ip, notAnIP
	case !ok, ip.IsLoopback() && !p.oneHost:
		return ip, unreachable
	}
	return ip, ""
}

// balancers returns the addresses of the balancers in front of a server.
func (p *publisher) balancers(s *v1.BackendServer) []string {
	return p.dns.GetBalancers()[s.GetRegion()].GetValues()
}

// addressesOf returns the addresses at which clients reach some servers. It may repeat one.
func (p *publisher) addressesOf(servers []*v1.BackendServer) (all []netip.Addr) {
	balanced := map[string]bool{}
	for _, s := range servers {
		switch {
		case len(p.balancers(s)) == 0:
			for _, e := range s.GetEndpoints() {
				if ip, whyNot := p.address(e); whyNot == "" {
					all = append(all, ip)
				}
			}
		case len(s.GetEndpoints()) > 0 && !balanced[s.GetRegion()]:
			balanced[s.GetRegion()] = true
			for _, address := range p.balancers(s) {
				ip, _ := naming.Published(address) // the topology's rules have checked it
				all = append(all, ip)
			}
		}
	}
	return all
}

// choose sorts addresses, and keeps MostAddresses of each family. Each name ranks them in its
// own way, so names use different nodes, and a node that comes or goes replaces at most one other.
func choose(name string, all []netip.Addr) (chosen []netip.Addr) {
	slices.SortFunc(all, netip.Addr.Compare)
	all = slices.Compact(all)
	if len(all) <= MostAddresses {
		return all
	}
	ranks := make(map[netip.Addr]uint64, len(all))
	for _, ip := range all {
		sum := sha256.Sum256(append(ip.AsSlice(), name...))
		ranks[ip] = binary.BigEndian.Uint64(sum[:])
	}
	slices.SortStableFunc(all, func(a, b netip.Addr) int { return cmp.Compare(ranks[a], ranks[b]) })
	count := map[int]int{}
	for _, ip := range all {
		if count[ip.BitLen()]++; count[ip.BitLen()] <= MostAddresses {
			chosen = append(chosen, ip)
		}
	}
	slices.SortFunc(chosen, netip.Addr.Compare)
	return chosen
}

// label returns a region or the name of a backend as one label of a host name: in lower case, with
// `-` for other characters than letters and digits. One that is too long or empty ends in a hash.
func label(text string) string {
	const longest = 63
	plain := strings.Trim(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(text)), "-")
	if plain != "" && len(plain) <= longest {
		return plain
	}
	sum := sha256.Sum256([]byte(text))
	return strings.TrimLeft(fmt.Sprintf("%.*s-%x", longest-9, plain, sum[:4]), "-")
}
