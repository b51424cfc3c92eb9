package floor

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"roster/fsm/location"
	"roster/fsm/topology"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Demands maps each service in a pool to its `floors` entries in the topology.
type Demands map[string][]*v1.Floor

// DemandsOf returns the demands of a topology that has all defaults filled in.
func DemandsOf(top *v1.Topology) Demands {
	var all Demands
	for _, s := range top.GetServices() {
		if len(s.GetFloors()) == 0 || !slices.ContainsFunc(top.GetPools(), func(p *v1.Pool) bool { return slices.Contains(p.GetServices(), s.GetName()) }) {
			continue
		}
		if all == nil {
			all = Demands{}
		}
		all[s.GetName()] = s.GetFloors()
	}
	return all
}

// Of returns the minimum that applies to one part of the nodes for a service; 0 if no
// floor covers that part.
func (a Demands) Of(service string, where map[string]*v1.LabelValues) uint32 {
	var least uint32
	for _, floor := range a[service] {
		if len(where) > 0 && partOf(floor, where) {
			least = max(least, floor.GetMin())
		}
	}
	return least
}

// partOf reports whether where is one of the parts that a floor defines. For example, a
// floor with `per: region` and `where: {disk: ssd}` defines `disk=ssd,region=eu`.
func partOf(floor *v1.Floor, where map[string]*v1.LabelValues) bool {
	part := map[string]*v1.LabelValues{}
	maps.Copy(part, floor.GetWhere())
	for _, key := range placeKeys(floor, where) {
		value := where[key].GetValues()
		if own, ok := floor.GetWhere()[key]; len(value) != 1 || ok && !slices.Contains(own.GetValues(), value[0]) {
			return false
		}
		part[key] = where[key]
	}
	return PartName(part) == PartName(where)
}

// placeKeys returns the labels that identify a place of the floor's `per`. The region is
// left out for a zone whose nodes have no region.
func placeKeys(floor *v1.Floor, where map[string]*v1.LabelValues) []string {
	if floor.GetPer() == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(location.Keys(floor.GetPer())), func(key string) bool {
		return key != floor.GetPer() && where[key] == nil
	})
}

// Fixed returns the floors that have a `where` and no `per`. Their parts do not depend on
// the locations of nodes.
func (a Demands) Fixed() []*storev1.FloorInForce {
	var parts []*storev1.FloorInForce
	for service, floors := range a {
		for _, floor := range floors {
			if floor.GetPer() == "" && len(floor.GetWhere()) > 0 {
				parts = append(parts, &storev1.FloorInForce{Service: service, Where: floor.GetWhere()})
			}
		}
	}
	return parts
}

// PartsUnder returns the floors over parts that apply under a topology, with their
// targets: the fixed floors, and each floor in others that the topology still defines.
func PartsUnder(top *v1.Topology, others []*storev1.FloorInForce) []*storev1.FloorInForce {
	asked, all := map[string]*storev1.FloorInForce{}, DemandsOf(top)
	for _, f := range append(all.Fixed(), others...) {
		if target := all.Of(f.GetService(), f.GetWhere()); target > 0 {
			asked[KeyOf(f)] = &storev1.FloorInForce{Service: f.GetService(), Target: target, Where: f.GetWhere()}
		}
	}
	parts := make([]*storev1.FloorInForce, 0, len(asked))
	for _, key := range slices.Sorted(maps.Keys(asked)) {
		parts = append(parts, asked[key])
	}
	return parts
}

// Under returns the floors that would be in force directly after a topology is applied.
// nodes are the current records.
func Under(floors map[string]*storev1.FloorInForce, top *v1.Topology, nodes []*v1.Node) map[string]*storev1.FloorInForce {
	parts := PartsUnder(top, PartsOf(floors))
	next := Advance(floors, top, parts, nil)
	return Advance(next, top, parts, Count(nodes, next))
}

// PartFloors returns the floors over parts of the nodes that a topology defines. A floor with
// only a `where` gives one part. A floor with `per` gives one part for each place in
// which nodes have a slot for the service; if it also has a `where`, only matching nodes
// count. If two floors cover the same part, the higher one applies. slots maps a node to
// its services, and each service to its pool. The result is sorted by service, then by
// the name of the part.
func PartFloors(top *v1.Topology, slots map[string]map[string]string, nodes []*v1.Node) []*storev1.FloorInForce {
	parts, placed := map[string]*storev1.FloorInForce{}, topology.Placed(top)
	add := func(service string, where map[string]*v1.LabelValues, least uint32) {
		key := Key(service, PartName(where))
		if least > parts[key].GetTarget() {
			parts[key] = &storev1.FloorInForce{Service: service, Target: least, Where: where}
		}
	}
	for _, s := range top.GetServices() {
		for _, f := range s.GetFloors() {
			switch per := f.GetPer(); {
			case !slices.Contains(placed, s.GetName()) || per == "" && len(f.GetWhere()) == 0:
			case per == "":
				add(s.GetName(), f.GetWhere(), f.GetMin())
			default:
				for _, n := range nodes {
					_, there := location.Label(n, per)
					if _, hasSlot := slots[n.GetId()][s.GetName()]; !hasSlot || !there || !location.Matches(n, f.GetWhere()) {
						continue
					}
					where := map[string]*v1.LabelValues{}
					maps.Copy(where, f.GetWhere())
					for _, key := range location.Keys(per) {
						if value, there := location.Label(n, key); there {
							where[key] = &v1.LabelValues{Values: []string{value}}
						}
					}
					add(s.GetName(), where, f.GetMin())
				}
			}
		}
	}
	return slices.SortedFunc(maps.Values(parts), func(a, b *storev1.FloorInForce) int {
		return cmp.Or(strings.Compare(a.GetService(), b.GetService()), strings.Compare(PartName(a.GetWhere()), PartName(b.GetWhere())))
	})
}
