// Package zone computes the DNS zone of a cluster, and the fixed records that point a mail domain
// at it. Members and the command line use it, so both get the same zone from the same state. It is
// pure, and must not know the DNS protocol. Begin reading at Build.
//
// Equal serials must mean equal zones. So if the zone begins to depend on another fact of the state,
// changesZone in package fsm must compare it.
package zone

import (
	"maps"
	"net/netip"
	"slices"

	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// The timers of the SOA record, in seconds.
const (
	// Refresh and Retry are short, because they limit how long a lost NOTIFY matters.
	Refresh = 10
	Retry   = 5
	// Expire is how long a secondary answers without members: 24 weeks, the most that BIND accepts.
	Expire = 24 * 7 * 24 * 60 * 60
)

// membersLabel names the members, if the topology has no name servers.
const membersLabel = "roster-members"

// Zone is the content of a zone. All names are absolute and in lower case.
type Zone struct {
	Origin string `json:"origin"`
	Serial uint32 `json:"serial"`
	// TTL is in seconds. It also applies to the answer that a name does not exist.
	TTL uint32 `json:"ttl"`
	// NameServers has at least one name.
	NameServers []string `json:"name_servers"`
	// Addresses has at least one address for each name, sorted. Names may share a slice.
	Addresses map[string][]netip.Addr `json:"addresses"`
	// Fixed has the records of the topology and of SPF, as lines of a master file.
	Fixed []string `json:"fixed,omitempty"`
}

// Build returns the zone of a cluster, or nil if its topology has no `dns`.
func Build(c *v1.Traffic) *Zone {
	if c.GetDns() == nil {
		return nil
	}
	p := newPublisher(c)
	z := &Zone{Origin: p.origin, Serial: c.GetDnsSerial(), TTL: uint32(p.dns.GetTtl().GetSeconds()), Addresses: map[string][]netip.Addr{}}
	regions := map[string]string{} // the label of each region
	for _, region := range c.GetRegions() {
		regions[region] = label(region)
	}
	for _, b := range slices.Concat(p.backends, p.aliases, p.former) { // a later one replaces the addresses of a name
		p.addNames(z, b, regions)
	}
	z.addNameServers(p.dns, c.GetMembers())
	spf, _ := spfLines(c)
	z.Fixed = append(slice.Map(p.dns.GetRecords(), z.line), spf...)
	return z
}

// addNames adds the name of a backend, and its name in each region. A region has the name even
// if it has no such server, so that no name ends when services move.
func (p *publisher) addNames(z *Zone, b backend, regions map[string]string) {
	clients, name := b.those((*v1.BackendServer).GetGetsClients), p.name(b)
	silent := b.those(func(s *v1.BackendServer) bool { return s.GetVerdict() == v1.Verdict_VERDICT_SILENT })
	// Senders bounce mail for a name without an address, so any node is better than none.
	for _, servers := range [][]*v1.BackendServer{clients, silent, b.those((*v1.BackendServer).GetAssigned), b.GetServers()} {
		if found := p.addressesOf(servers); len(found) > 0 {
			z.Addresses[name] = choose(name, found)
			break
		}
	}
	if z.Addresses[name] == nil {
		return
	}
	near := map[string][]*v1.BackendServer{}
	for _, s := range clients {
		near[regions[s.GetRegion()]] = append(near[regions[s.GetRegion()]], s)
	}
	for _, region := range regions {
		regional := b.label + "." + region + "." + p.origin
		if z.Addresses[regional] = choose(regional, p.addressesOf(near[region])); len(z.Addresses[regional]) == 0 {
			z.Addresses[regional] = z.Addresses[name]
		}
	}
}

// addNameServers sets the name servers of the topology, or else the members.
func (z *Zone) addNameServers(d *v1.Dns, members []string) {
	for _, name := range d.GetNameServers() {
		z.NameServers = append(z.NameServers, naming.Absolute(name))
	}
	if len(z.NameServers) > 0 {
		return
	}
	own, names := membersLabel+"."+z.Origin, map[string]bool{}
	for _, address := range members {
		host, _, _ := hostport.Split(address)
		if ip, ok := naming.Published(host); ok {
			z.Addresses[own], names[own] = choose(own, append(z.Addresses[own], ip)), true
		} else if fault, _ := naming.Domain(host); fault == "" && !z.Has(naming.Absolute(host)) {
			names[naming.Absolute(host)] = true
		}
	}
	if len(names) == 0 { // a zone without NS is not valid
		names[membersLabel+".invalid."] = true
	}
	z.NameServers = slices.Sorted(maps.Keys(names))
}

// Has reports whether an absolute name in lower case is the origin, or below it.
func (z *Zone) Has(name string) bool {
	rest := len(name) - len(z.Origin)
	return rest >= 0 && name[rest:] == z.Origin && (rest == 0 || name[rest-1] == '.')
}

// Mailbox returns the contact in the SOA record.
func (z *Zone) Mailbox() string { return "hostmaster." + z.Origin }
