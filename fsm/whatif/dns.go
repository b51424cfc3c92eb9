package whatif

import (
	"cmp"
	"errors"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/zone"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// ErrDNS says that a name of a topology's zone would lead to none of the nodes that serve.
var ErrDNS = errors.New("the zone under `dns` cannot be published")

// checkDNS returns the notices about the zone after a plan.
func (c *Cluster) checkDNS(effective *v1.Topology, target *placement.Target) ([]*v1.Reason, error) {
	if effective.GetDns() == nil && c.Topology.GetDns() == nil {
		return nil, nil
	}
	faults, warnings := zone.CheckPlanned(c.trafficAround(effective, target))
	tooShort := zone.CheckDrainDelay(effective.GetDns(), effective.GetPolicy().GetDrainDelay().AsDuration())
	if schema.Number(c.Schema).Since(schema.Sixth) {
		faults = append(faults, tooShort...)
	} else { // the defaults of those schemas are too short themselves
		warnings = append(warnings, tooShort...)
	}
	return c.refuseNew(effective, ErrDNS, faults, warnings)
}

// trafficAround returns where clients go before and after a plan.
func (c *Cluster) trafficAround(effective *v1.Topology, target *placement.Target) (before, after *v1.Traffic) {
	byID := func(a, b *v1.Node) int { return cmp.Compare(a.GetId(), b.GetId()) }
	now := Cluster{Nodes: slices.SortedFunc(slices.Values(c.Nodes), byID), Topology: c.Topology, Former: c.Former, StoreOrder: c.StoreOrder}
	then := Cluster{Nodes: assigned(now.Nodes, target.Wanted(effective)), Topology: effective, Former: c.Former, StoreOrder: c.StoreOrder}
	return now.Traffic(nil).Answer(), then.Traffic(nil).Answer()
}

// endedNames lists the zone if a topology no longer has it, and otherwise the names in it that end. A service
// that ends has its own consent, which covers its names.
func (c *Cluster) endedNames(effective *v1.Topology, target *placement.Target) []string {
	dns := c.Topology.GetDns()
	if dns.GetZone() == "" {
		return nil
	}
	if naming.Absolute(dns.GetZone()) != naming.Absolute(effective.GetDns().GetZone()) {
		return []string{dns.GetZone()}
	}
	before, after := c.trafficAround(effective, target)
	names := zone.EndedNames(before, after, topology.Placed(effective))
	hasSPF := func(t *v1.Topology) bool { return len(health.SenderDomains(t)) > 0 }
	if hasSPF(c.Topology) && !hasSPF(effective) {
		names = append(names, zone.SPFName(dns)) // an SPF record that includes it would be invalid
	}
	return names
}
