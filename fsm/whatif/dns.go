package whatif

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ErrDNS says that a name of a topology's zone would lead to none of the nodes that serve.
var ErrDNS = errors.New("the zone under `dns` cannot be published")

// checkDNS returns the notices about the zone after a plan. It refuses only a new topology: the
// plan of the one in force must stay readable.
func (c *Cluster) checkDNS(effective *v1.Topology, target *placement.Target) ([]*v1.Reason, error) {
	if effective.GetDns() == nil && c.Topology.GetDns() == nil {
		return nil, nil
	}
	byID := func(a, b *v1.Node) int { return cmp.Compare(a.GetId(), b.GetId()) }
	before := Cluster{Nodes: slices.SortedFunc(slices.Values(c.Nodes), byID), Topology: c.Topology, Former: c.Former}
	after := Cluster{Nodes: slices.Clone(before.Nodes), Topology: effective, Former: c.Former}
	slots := target.Wanted(effective)
	for i, n := range after.Nodes {
		n = record.Copy(n)
		after.Nodes[i], n.Assignments = n, nil
		for _, service := range slices.Sorted(maps.Keys(slots[n.GetId()])) {
			n.Assignments = append(n.Assignments, &v1.Assignment{Service: service, Pool: slots[n.GetId()][service], Wanted: v1.Wanted_WANTED_SERVING})
		}
	}
	faults, warnings := zone.CheckPlanned(before.Traffic(nil).Answer(), after.Traffic(nil).Answer(), effective.GetPolicy().GetDrainDelay().AsDuration())
	if len(faults) == 0 || effective == c.Topology {
		return append(faults, warnings...), nil
	}
	const named = 5
	return nil, fmt.Errorf("%w:\n  %s", ErrDNS, strings.Join(reasons.Texts(faults[:min(len(faults), named)]), "\n  "))
}
