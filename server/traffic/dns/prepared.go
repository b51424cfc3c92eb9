package dns

import (
	"maps"
	"slices"

	miekg "github.com/miekg/dns"

	"roster/internal/zone"
)

// prepared is a zone in the form of answers. It never changes.
type prepared struct {
	edition
	soa *miekg.SOA
	// names has the records of each name by type. A name that only has names below it has no
	// records, but exists.
	names map[string]map[uint16][]miekg.RR
	// all has the records of a transfer, which begins and ends with the SOA.
	all []miekg.RR
	// replaced is closed when the server has a newer zone.
	replaced chan struct{}
}

func prepare(e edition) *prepared {
	p, z := &prepared{edition: e, names: map[string]map[uint16][]miekg.RR{}, replaced: make(chan struct{})}, e.Zone
	if z == nil {
		return p
	}
	header := func(name string, kind uint16, ttl uint32) miekg.RR_Header {
		return miekg.RR_Header{Name: name, Rrtype: kind, Class: miekg.ClassINET, Ttl: ttl}
	}
	p.soa = &miekg.SOA{
		Hdr: header(z.Origin, miekg.TypeSOA, z.TTL), Ns: z.NameServers[0], Mbox: z.Mailbox(),
		Serial: z.Serial, Refresh: zone.Refresh, Retry: zone.Retry, Expire: zone.Expire, Minttl: z.TTL,
	}
	p.add(p.soa)
	for _, server := range z.NameServers {
		p.add(&miekg.NS{Hdr: header(z.Origin, miekg.TypeNS, zone.FixedTTL), Ns: server})
	}
	for _, name := range slices.Sorted(maps.Keys(z.Addresses)) {
		for _, ip := range z.Addresses[name] {
			if ip.Is4() {
				p.add(&miekg.A{Hdr: header(name, miekg.TypeA, z.TTL), A: ip.AsSlice()})
			} else {
				p.add(&miekg.AAAA{Hdr: header(name, miekg.TypeAAAA, z.TTL), AAAA: ip.AsSlice()})
			}
		}
	}
	for _, line := range z.Fixed {
		if r, _ := miekg.NewRR(line); r != nil { // the topology's rules have checked it
			p.add(r)
		}
	}
	p.all = append(p.all, p.soa)
	return p
}

func (p *prepared) add(r miekg.RR) {
	name, kind := r.Header().Name, r.Header().Rrtype
	for above := name; p.names[above] == nil; {
		p.names[above] = map[uint16][]miekg.RR{}
		if next, end := miekg.NextLabel(above, 0); !end && above != p.Zone.Origin {
			above = above[next:]
		}
	}
	p.names[name][kind] = append(p.names[name][kind], r)
	p.all = append(p.all, r)
}

// lookup puts the answer to a question into reply. turn chooses the first record.
func (p *prepared) lookup(reply *miekg.Msg, q miekg.Question, turn uint32) {
	sets, exists := p.names[miekg.CanonicalName(q.Name)]
	records := sets[q.Qtype]
	if alias := sets[miekg.TypeCNAME]; alias != nil { // the resolver follows it
		records = alias
	}
	if q.Qtype == miekg.TypeANY && len(sets) > 0 { // one set is enough: RFC 8482
		records = sets[slices.Min(slices.Collect(maps.Keys(sets)))]
	}
	reply.Authoritative = true
	if !exists {
		reply.Rcode = miekg.RcodeNameError
	}
	if len(records) == 0 {
		reply.Ns = []miekg.RR{p.soa}
		return
	}
	first := int(turn % uint32(len(records)))
	for _, r := range slices.Concat(records[first:], records[:first]) {
		// With the spelling of the question, the name is compressed.
		if r.Header().Name != q.Name {
			r = miekg.Copy(r)
			r.Header().Name = q.Name
		}
		reply.Answer = append(reply.Answer, r)
	}
}
