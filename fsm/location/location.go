// Package location tells in which region and zone a node is, and whether a node matches
// labels.
//
// A node has a region, a zone and further labels. Each of them may be unknown. A zone
// belongs to its region: zone 1 of region eu and zone 1 of region us are two zones. So
// always compare, count and name a zone together with its region.
//
// The text form of a place is `region:eu` or `zone:eu/1`. It is `zone:1` for nodes
// without a region. [Resolve] also accepts `zone:1` from operators if only one region
// has a zone 1. Begin reading at [Place]. The package is frozen: a change of its results needs a schema.
package location

import (
	"cmp"
	"slices"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Place is a region, or a zone of a region.
type Place struct {
	Region string
	Zone   string // empty: the whole region
}

// RegionOf returns the region of a node; the zero Place if it is unknown.
func RegionOf(n *v1.Node) Place { return Place{Region: n.GetRegion()} }

// ZoneOf returns the zone of a node; the zero Place if it is unknown.
func ZoneOf(n *v1.Node) Place {
	if n.GetZone() == "" {
		return Place{}
	}
	return Place{Region: n.GetRegion(), Zone: n.GetZone()}
}

// Regions returns the distinct regions of some nodes, sorted.
func Regions(nodes []*v1.Node) []Place { return distinct(nodes, RegionOf) }

// Zones returns the distinct zones of some nodes, sorted.
func Zones(nodes []*v1.Node) []Place { return distinct(nodes, ZoneOf) }

func distinct(nodes []*v1.Node, of func(*v1.Node) Place) []Place {
	known := map[Place]bool{{}: true}
	var places []Place
	for _, n := range nodes {
		if p := of(n); !known[p] {
			known[p] = true
			places = append(places, p)
		}
	}
	slices.SortFunc(places, func(a, b Place) int {
		return cmp.Or(strings.Compare(a.Region, b.Region), strings.Compare(a.Zone, b.Zone))
	})
	return places
}

// Has reports whether a node is in the place.
func (p Place) Has(n *v1.Node) bool {
	return p != Place{} && n.GetRegion() == p.Region && (p.Zone == "" || n.GetZone() == p.Zone)
}

// Kind returns `region` or `zone`.
func (p Place) Kind() string {
	if p.Zone == "" {
		return "region"
	}
	return "zone"
}

// Name returns the place without its kind: `eu`, `eu/1`, or `1` for a zone without a
// region.
func (p Place) Name() string {
	switch {
	case p.Zone == "":
		return p.Region
	case p.Region == "" && !strings.Contains(p.Zone, "/"):
		return p.Zone
	}
	return p.Region + "/" + p.Zone
}

// Names returns a short name for each region and zone of some nodes. The name of a zone
// contains its region only if several regions have a zone with that name.
func Names(nodes []*v1.Node) map[Place]string {
	names, regions := map[Place]string{}, map[string]int{}
	for _, p := range Regions(nodes) {
		names[p] = p.Name()
	}
	zones := Zones(nodes)
	for _, p := range zones {
		regions[p.Zone]++
	}
	for _, p := range zones {
		names[p] = p.Name()
		if regions[p.Zone] == 1 {
			names[p] = p.Zone
		}
	}
	return names
}

// Exactly returns the zone or region that contains all selected nodes and no others, such
// as `zone=a1`. The func `is` selects the nodes. The result is empty if there is no such
// place, or if all nodes are selected.
func Exactly(nodes []*v1.Node, is func(*v1.Node) bool) string {
	first := slices.IndexFunc(nodes, is)
	if first < 0 || !slices.ContainsFunc(nodes, func(n *v1.Node) bool { return !is(n) }) {
		return ""
	}
	for _, place := range []Place{ZoneOf(nodes[first]), RegionOf(nodes[first])} {
		if place != (Place{}) && !slices.ContainsFunc(nodes, func(n *v1.Node) bool { return is(n) != place.Has(n) }) {
			return place.Kind() + "=" + Names(nodes)[place]
		}
	}
	return ""
}

// String returns the place in the form that [Parse] reads: `region:eu`, `zone:eu/1`.
func (p Place) String() string { return p.Kind() + ":" + p.Name() }
