package topology

import (
	"roster/fsm/location"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// addSpread lets each pool spread over the regions and zones in which its nodes differ. Otherwise all
// nodes of a service might fail together.
func addSpread(pools []*v1.Pool, nodes []*v1.Node) {
	for _, p := range pools {
		if p.GetAll() || p.GetCount() == 1 {
			continue
		}
		able := slice.Filter(nodes, func(n *v1.Node) bool { return canRun(n, p.GetServices()) && location.Matches(n, p.GetWhere()) })
		regions := len(location.Regions(able))
		if regions > 1 {
			p.Spread = append(p.Spread, "region")
		}
		if len(location.Zones(able)) > max(regions, 1) {
			p.Spread = append(p.Spread, "zone")
		}
	}
}
