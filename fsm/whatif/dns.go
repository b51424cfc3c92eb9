package whatif

import (
	"cmp"
	"errors"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/schema"
	"roster/internal/zone"
	v1 "roster/proto/roster/v1"
)

// ErrDNS says that a name of a topology's zone would lead to none of the nodes that serve.
var ErrDNS = errors.New("the zone under `dns` cannot be published")

// checkDNS returns the notices about the zone after a plan.
func (c *Cluster) checkDNS(effective *v1.Topology, target *placement.Target) ([]*v1.Reason, error) {
	if effective.GetDns() == nil && c.Topology.GetDns() == nil {
		return nil, nil
	}
	byID := func(a, b *v1.Node) int { return cmp.Compare(a.GetId(), b.GetId()) }
	before := Cluster{Nodes: slices.SortedFunc(slices.Values(c.Nodes), byID), Topology: c.Topology, Former: c.Former}
	after := Cluster{Nodes: assigned(before.Nodes, target.Wanted(effective)), Topology: effective, Former: c.Former}
	faults, warnings := zone.CheckPlanned(before.Traffic(nil).Answer(), after.Traffic(nil).Answer())
	tooShort := zone.CheckDrainDelay(effective.GetDns(), effective.GetPolicy().GetDrainDelay().AsDuration())
	if schema.Number(c.Schema).Since(schema.Sixth) {
		faults = append(faults, tooShort...)
	} else { // the defaults of those schemas are too short themselves
		warnings = append(warnings, tooShort...)
	}
	return c.refuseNew(effective, ErrDNS, faults, warnings)
}
