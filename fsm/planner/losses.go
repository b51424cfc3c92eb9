package planner

import (
	"roster/fsm/location"
	"roster/fsm/whatif"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// mostListed is the largest number of interruptions that are listed for one kind of loss.
const mostListed = 100

// singleLosses returns the losses of a node, a zone and a region in a settled cluster.
func singleLosses(settled *whatif.Cluster, stop func() bool) (all []*v1.SingleLosses) {
	interruptions := settled.Interruptions(stop)
	add := func(kind v1.LossKind, cases int) {
		if cases == 0 {
			return
		}
		found := slice.Filter(interruptions, func(i *v1.Interruption) bool { return i.GetKind() == kind })
		all = append(all, &v1.SingleLosses{
			Kind:          kind,
			Cases:         uint32(cases),
			Interrupting:  uint32(len(found)),
			Interruptions: found[:min(len(found), mostListed)],
		})
	}
	add(v1.LossKind_LOSS_KIND_NODE, len(settled.Nodes))
	add(v1.LossKind_LOSS_KIND_ZONE, countPlaces(settled.Nodes, location.ZoneOf))
	add(v1.LossKind_LOSS_KIND_REGION, countPlaces(settled.Nodes, location.RegionOf))
	return all
}

// countPlaces returns the number of zones or regions that have a node.
func countPlaces(nodes []*v1.Node, placeOf func(*v1.Node) location.Place) int {
	places := map[location.Place]bool{}
	for _, n := range nodes {
		places[placeOf(n)] = true
	}
	delete(places, location.Place{})
	return len(places)
}
