package zone

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"roster/internal/traffic"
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
	// aliases give the name of a service with several stores to its main backend. So that name
	// stays when a second store appears.
	aliases []backend
	// oneHost is true if no endpoint has an address that other hosts reach, as in a test cluster.
	// Only then are loopback addresses published.
	oneHost bool
}

type backend struct {
	traffic.Backend
	label string
}

func newPublisher(c traffic.Cluster) *publisher {
	d := c.Topology.GetDns()
	p := &publisher{dns: d, origin: naming.Absolute(d.GetZone()), oneHost: true}
	taken := map[string]bool{membersLabel: true}
	for _, b := range traffic.Backends(c) {
		dialled := false
		for _, s := range b.Servers {
			for _, e := range s.Endpoints {
				ip, ok := naming.Published(e.GetHost())
				dialled, p.oneHost = true, p.oneHost && (!ok || ip.IsLoopback())
			}
		}
		switch named := (backend{b, label(b.Name)}); {
		case !dialled, len(d.GetServices()) > 0 && !slices.Contains(d.GetServices(), b.Service):
		case taken[named.label]:
			p.clashes = append(p.clashes, named)
		default:
			p.backends, taken[named.label] = append(p.backends, named), true
		}
	}
	for _, b := range p.backends {
		if b.label = label(b.Service); b.Main && !taken[b.label] {
			p.aliases, taken[b.label] = append(p.aliases, b), true
		}
	}
	return p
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
func (p *publisher) balancers(s traffic.Server) []string {
	return p.dns.GetBalancers()[s.Region].GetValues()
}

// addressesOf returns the addresses at which clients reach some servers. It may repeat one.
func (p *publisher) addressesOf(servers []traffic.Server) (all []netip.Addr) {
	balanced := map[string]bool{}
	for _, s := range servers {
		switch {
		case len(p.balancers(s)) == 0:
			for _, e := range s.Endpoints {
				if ip, whyNot := p.address(e); whyNot == "" {
					all = append(all, ip)
				}
			}
		case len(s.Endpoints) > 0 && !balanced[s.Region]:
			balanced[s.Region] = true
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
