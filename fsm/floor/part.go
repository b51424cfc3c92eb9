package floor

import (
	"maps"
	"slices"
	"strings"

	"roster/fsm/location"
	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Key returns the map key for the floor of a service, in maps of floors and of ready
// counts. part is the result of PartName; empty means all nodes.
func Key(service, part string) string {
	if part == "" {
		return service
	}
	return service + "@" + part
}

// KeyOf returns the map key of a floor.
func KeyOf(f *storev1.FloorInForce) string {
	return Key(f.GetService(), PartName(f.GetWhere()))
}

// PartName returns a unique name for the nodes that match a `where`, such as
// `region=a,zone=a1|a2`. It is empty if the `where` is empty, which means all nodes.
func PartName(where map[string]*v1.LabelValues) string {
	var labels []string
	for _, key := range slices.Sorted(maps.Keys(where)) {
		values := slices.Sorted(slices.Values(where[key].GetValues()))
		labels = append(labels, key+"="+strings.Join(slices.Compact(values), "|"))
	}
	return strings.Join(labels, ",")
}

// Parts finds the floors over parts for which a service on a node counts. It must be built
// again when a part is added or removed. It is nil if there are no parts.
type Parts map[string]location.Index[string] // by service; the values are the keys of the floors

// PartsAmong builds the index from the floors in force.
func PartsAmong(floors map[string]*storev1.FloorInForce) Parts {
	var p Parts
	for key, f := range floors {
		if len(f.GetWhere()) == 0 {
			continue
		}
		if p == nil {
			p = Parts{}
		}
		if p[f.GetService()] == nil {
			p[f.GetService()] = location.Index[string]{}
		}
		p[f.GetService()].Add(f.GetWhere(), key)
	}
	return p
}

// Of returns the sorted keys of the parts for which a service on a node counts.
func (p Parts) Of(n *v1.Node, service string) []string { return p[service].Of(n) }

// Keys returns the keys of all floors for which a service on a node counts. The floor
// over all nodes comes first.
func (p Parts) Keys(n *v1.Node, service string) []string {
	return append([]string{service}, p.Of(n, service)...)
}

// PartsOf returns the floors that cover only a part of the nodes.
func PartsOf(floors map[string]*storev1.FloorInForce) []*storev1.FloorInForce {
	return slice.Filter(slices.Collect(maps.Values(floors)), func(f *storev1.FloorInForce) bool { return len(f.GetWhere()) > 0 })
}

// Count returns the number of ready nodes for each service and for each part that a
// floor covers, by Key. Keys without ready nodes are left out.
func Count(nodes []*v1.Node, floors map[string]*storev1.FloorInForce) map[string]uint32 {
	counts, parts := map[string]uint32{}, PartsAmong(floors)
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if !node.CountsForFloor(n, a.GetService()) {
				continue
			}
			counts[a.GetService()]++
			for _, key := range parts.Of(n, a.GetService()) {
				counts[key]++
			}
		}
	}
	return counts
}

// ByKey returns floors as a map, by Key.
func ByKey(floors []*storev1.FloorInForce) map[string]*storev1.FloorInForce {
	byKey := make(map[string]*storev1.FloorInForce, len(floors))
	for _, f := range floors {
		byKey[KeyOf(f)] = f
	}
	return byKey
}
