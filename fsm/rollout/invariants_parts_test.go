package rollout

import (
	"maps"
	"slices"

	"roster/fsm/floor"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// named reports whether a pool has the service.
func (c *cluster) named(service string) bool {
	return slices.ContainsFunc(c.top.Pools, func(p *v1.Pool) bool { return slices.Contains(p.Services, service) })
}

// liesIn reports whether a node has the given labels, according to the rules in
// the design.
func liesIn(n *v1.Node, where map[string]*v1.LabelValues) bool {
	labels := maps.Clone(n.Labels)
	if labels == nil {
		labels = map[string]string{}
	}
	labels["region"], labels["zone"], labels["id"] = n.Region, n.Zone, n.Id
	for key, values := range where {
		if value := labels[key]; value == "" || !slices.Contains(values.Values, value) {
			return false
		}
	}
	return true
}

// checkParts compares the floors over parts of the nodes in a step with those in
// the topology. It then puts them in force, as Apply does before it checks the
// wave.
func (c *cluster) checkParts(v View, step Step) {
	c.t.Helper()
	pools := map[string]*v1.Pool{}
	for _, p := range c.top.Pools {
		pools[p.Name] = p
	}
	asked := map[string]uint32{}
	for _, s := range c.top.Services {
		for _, f := range s.Floors {
			if f.Per == "" {
				if c.named(s.Name) {
					key := floor.KeyOf(&storev1.FloorInForce{Service: s.Name, Where: f.Where})
					asked[key] = max(asked[key], f.Min)
				}
				continue
			}
			for _, slot := range v.Target.Slots {
				if n := c.node(slot.Node); slices.Contains(pools[slot.Pool].GetServices(), s.Name) && liesIn(n, f.Where) {
					where := maps.Clone(f.Where)
					if where == nil {
						where = map[string]*v1.LabelValues{}
					}
					where["region"], where["zone"] = &v1.LabelValues{Values: []string{n.Region}}, &v1.LabelValues{Values: []string{n.Zone}} // the tests generate no other key
					key := floor.KeyOf(&storev1.FloorInForce{Service: s.Name, Where: where})
					asked[key] = max(asked[key], f.Min)
				}
			}
		}
	}
	told := map[string]uint32{}
	for _, p := range step.Parts {
		told[floor.KeyOf(p)] = p.Target
	}
	if !maps.Equal(asked, told) {
		c.t.Fatalf("asked of parts is %v, told is %v", asked, told)
	}
	c.parts = step.Parts
	c.updateFloors()
}
