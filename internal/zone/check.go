package zone

import (
	"maps"
	"slices"
	"time"

	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/naming"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// spreadTime is how long a change may take to reach a secondary, plus the second by which a
// resolver rounds the TTL.
const spreadTime = 2 * time.Second

// Check returns what is wrong with the zone of a cluster. A fault is a name that leads to none of
// the assigned nodes. A warning is a node that DNS gives no clients, or an address for tests.
func Check(c *v1.Traffic) (faults, warnings []*v1.Reason) {
	if c.GetDns() == nil {
		return nil, nil
	}
	p := newPublisher(c)
	for _, b := range p.clashes {
		faults = append(faults, reasons.New(reasons.DNSNameTaken, "name", p.name(b), "service", b.GetService()))
	}
	_, warnings = spfLines(c)
	loopback := false
	for _, b := range p.backends {
		assigned := b.those((*v1.BackendServer).GetAssigned)
		found, left := p.addressesOf(assigned), p.leftOut(assigned)
		for _, why := range slices.Sorted(maps.Keys(left)) {
			args := []string{"name", p.name(b), "why", why, "nodes", reasons.List(left[why])}
			if len(found) == 0 {
				faults = append(faults, reasons.New(reasons.DNSNoAddress, args...))
			} else {
				warnings = append(warnings, reasons.New(reasons.DNSLeavesOut, args...))
			}
		}
		chosen := choose(p.name(b), slices.Clone(found))
		distinct := map[string]bool{}
		for _, ip := range found {
			distinct[ip.String()], loopback = true, loopback || ip.IsLoopback()
		}
		if len(chosen) < len(distinct) {
			warnings = append(warnings, reasons.New(reasons.DNSTooMany, "name", p.name(b), "addresses", reasons.Number(len(distinct)), "published", reasons.Number(len(chosen))))
		}
	}
	if loopback {
		warnings = append(warnings, reasons.New(reasons.DNSLoopback, "zone", p.origin))
	}
	return faults, warnings
}

// leftOut returns the nodes that have endpoints but no address, by the cause.
func (p *publisher) leftOut(servers []*v1.BackendServer) map[string][]string {
	left := map[string][]string{}
	for i, s := range servers {
		if len(s.GetEndpoints()) > 0 && len(p.addressesOf(servers[i:i+1])) == 0 {
			_, why := p.address(s.GetEndpoints()[0])
			left[why] = append(left[why], s.GetNode())
		}
	}
	return left
}

// CheckPlanned is like Check for the cluster after a plan. It also warns of settings that do not
// fit, and of names that the cluster has before the plan and then loses.
func CheckPlanned(before, after *v1.Traffic) (faults, warnings []*v1.Reason) {
	d, old := after.GetDns(), before.GetDns()
	ends := old != nil && (d == nil || naming.Absolute(d.GetZone()) != naming.Absolute(old.GetZone()))
	if ends {
		warnings = append(warnings, reasons.New(reasons.DNSZoneEnds, "zone", naming.Absolute(old.GetZone())))
	}
	if d == nil {
		return nil, warnings
	}
	faults, found := Check(after)
	warnings = append(warnings, found...)
	for _, region := range slices.Sorted(maps.Keys(d.GetBalancers())) {
		isThere := func(s *v1.BackendServer) bool { return s.GetRegion() == region }
		if !slices.ContainsFunc(after.GetBackends(), func(b *v1.Backend) bool { return slices.ContainsFunc(b.GetServers(), isThere) }) {
			warnings = append(warnings, reasons.New(reasons.DNSRegionEmpty, "region", region))
		}
	}
	if old != nil && !ends {
		stays := names(after)
		if gone := slices.DeleteFunc(names(before), func(name string) bool { _, found := slices.BinarySearch(stays, name); return found }); len(gone) > 0 {
			warnings = append(warnings, reasons.New(reasons.DNSNamesEnd, "names", reasons.List(gone)))
		}
	}
	return faults, append(warnings, changedStores(before, after)...)
}

// CheckDrainDelay returns a fault if a draining node would refuse clients that still have its address. d may be nil.
func CheckDrainDelay(d *v1.Dns, delay time.Duration) []*v1.Reason {
	ttl := d.GetTtl().AsDuration()
	if d == nil || delay >= ttl+spreadTime {
		return nil
	}
	return []*v1.Reason{reasons.New(reasons.DNSDrainDelay, "drain_delay", duration.Text(delay), "ttl", duration.Text(ttl), "needed", duration.Text(ttl+spreadTime))}
}

// changedStores warns if the name of a service begins to lead to only one of several stores, or
// to another one of them.
func changedStores(before, after *v1.Traffic) (warnings []*v1.Reason) {
	was, p := newPublisher(before), newPublisher(after)
	for _, b := range p.backends {
		i := slices.IndexFunc(was.backends, func(old backend) bool { return old.isMain() && old.GetService() == b.GetService() })
		several, had := b.GetName() != b.GetService(), i >= 0 && was.dns != nil && was.backends[i].GetName() != b.GetService()
		if b.isMain() && (several && !had || had && !sameStore(b, was.backends[i])) {
			nodes := slice.Map(b.GetServers(), (*v1.BackendServer).GetNode)
			warnings = append(warnings, reasons.New(reasons.DNSOneStore, "name", label(b.GetService())+"."+p.origin, "nodes", reasons.List(nodes)))
		}
	}
	return warnings
}

// sameStore reports whether two backends have the same mailboxes.
func sameStore(a, b backend) bool {
	return a.GetStore() == b.GetStore() && (a.GetStore() != "local" || a.GetServers()[0].GetNode() == b.GetServers()[0].GetNode())
}

// names returns the names of the backends and of the SPF record, sorted.
func names(c *v1.Traffic) (all []string) {
	p := newPublisher(c)
	all = slice.Map(slices.Concat(p.backends, p.aliases), p.name)
	if len(c.GetSenderAddresses()) > 0 {
		all = append(all, SPFName(c.GetDns())+".")
	}
	slices.Sort(all)
	return all
}
