package zone

import (
	"maps"
	"slices"
	"time"

	"roster/internal/traffic"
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
func Check(c traffic.Cluster) (faults, warnings []*v1.Reason) {
	if c.Topology.GetDns() == nil {
		return nil, nil
	}
	p := newPublisher(c)
	for _, b := range p.clashes {
		faults = append(faults, reasons.New(reasons.DNSNameTaken, "name", p.name(b), "service", b.Service))
	}
	loopback := false
	for _, b := range p.backends {
		_, assigned, _ := b.Fallbacks()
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
func (p *publisher) leftOut(servers []traffic.Server) map[string][]string {
	left := map[string][]string{}
	for i, s := range servers {
		if len(s.Endpoints) > 0 && len(p.addressesOf(servers[i:i+1])) == 0 {
			_, why := p.address(s.Endpoints[0])
			left[why] = append(left[why], s.Node)
		}
	}
	return left
}

// CheckPlanned is like Check for the cluster after a plan. It also warns of settings that do not
// fit, and of names that the cluster has before the plan and then loses.
func CheckPlanned(before, after traffic.Cluster) (faults, warnings []*v1.Reason) {
	d, old := after.Topology.GetDns(), before.Topology.GetDns()
	ends := old != nil && (d == nil || naming.Absolute(d.GetZone()) != naming.Absolute(old.GetZone()))
	if ends {
		warnings = append(warnings, reasons.New(reasons.DNSZoneEnds, "zone", naming.Absolute(old.GetZone())))
	}
	if d == nil {
		return nil, warnings
	}
	faults, found := Check(after)
	warnings = append(warnings, found...)
	ttl, delay := d.GetTtl().AsDuration(), after.Topology.GetPolicy().GetDrainDelay().AsDuration()
	if delay < ttl+spreadTime {
		warnings = append(warnings, reasons.New(reasons.DNSDrainDelay, "drain_delay", duration.Text(delay), "ttl", duration.Text(ttl), "needed", duration.Text(ttl+spreadTime)))
	}
	for _, region := range slices.Sorted(maps.Keys(d.GetBalancers())) {
		if !slices.ContainsFunc(after.Nodes, func(n *v1.Node) bool { return n.GetRegion() == region }) {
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

// changedStores warns if the name of a service begins to lead to only one of several stores, or
// to another one of them.
func changedStores(before, after traffic.Cluster) (warnings []*v1.Reason) {
	was, p := newPublisher(before), newPublisher(after)
	for _, b := range p.backends {
		i := slices.IndexFunc(was.backends, func(old backend) bool { return old.Main && old.Service == b.Service })
		several, had := b.Name != b.Service, i >= 0 && was.dns != nil && was.backends[i].Name != b.Service
		if b.Main && (several && !had || had && !b.SameStore(was.backends[i].Backend)) {
			var nodes []string
			for _, s := range b.Servers {
				nodes = append(nodes, s.Node)
			}
			warnings = append(warnings, reasons.New(reasons.DNSOneStore, "name", label(b.Service)+"."+p.origin, "nodes", reasons.List(nodes)))
		}
	}
	return warnings
}

// names returns the names of the backends, sorted.
func names(c traffic.Cluster) (all []string) {
	p := newPublisher(c)
	for _, b := range slices.Concat(p.backends, p.aliases) {
		all = append(all, p.name(b))
	}
	slices.Sort(all)
	return all
}
