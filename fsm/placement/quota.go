package placement

import (
	"slices"

	"roster/fsm/location"
	"roster/fsm/solver"
	v1 "roster/proto/roster/v1"
)

// quota is the number of members that a pool needs in a part of the nodes to meet a
// floor.
type quota struct {
	least   int
	in      []bool // by node
	service string
	floor   *v1.Floor
}

// lacks returns how many members pool k lacks in the part.
func (q *quota) lacks(k int, members []int) int64 {
	have := 0
	for i, in := range q.in {
		if in && members[i] == k {
			have++
		}
	}
	return int64(max(0, q.least-have))
}

// areas converts the quota into a solver area that covers the quota's nodes.
func (q *quota) areas(samples, fitting []int) solver.Areas {
	areas := solver.Areas{Of: make([]int, len(samples)), Part: missingForFloors.part, Unit: missingForFloors.unit, Least: q.least}
	for place, i := range samples {
		if fitting[place] == 0 || !q.in[i] {
			areas.Of[place] = solver.None
		}
	}
	return areas
}

// partFloors returns, by pool, how many members the group needs for floors with a `where`.
// Floors with `per` are left out: they only apply where a pool has members, and stand-ins
// fill what is missing.
func (x *choice) partFloors() [][]quota {
	quotas := make([][]quota, len(x.pools))
	for _, service := range x.top.GetServices() {
		s, named := x.numbers[service.GetName()]
		if !named {
			continue
		}
		for _, floor := range service.GetFloors() {
			if floor.GetPer() != "" || len(floor.GetWhere()) == 0 {
				continue
			}
			part, least := make([]bool, len(x.nodes)), int(floor.GetMin())
			for i := range x.nodes {
				part[i] = location.Matches(x.nodes[i].Node, floor.GetWhere())
				if part[i] && x.gives(i, s) {
					part[i] = false
					least--
				}
			}
			x.shareFloor(quotas, s, quota{least: least, in: part, service: service.GetName(), floor: floor})
		}
	}
	return quotas
}

// shareFloor divides a floor among the pools that have the service. Each pool in turn
// takes as much as its size and its nodes allow. Nodes that are down count too, as they
// do for sizes. Otherwise an outage would move members of the other pools.
func (x *choice) shareFloor(quotas [][]quota, s int, all quota) {
	for _, k := range x.group {
		if all.least <= 0 || !slices.Contains(x.pools[k].services, s) {
			continue
		}
		o, room := &x.openings[k], 0
		for i, in := range all.in {
			if in && countsForSize(o.refusals[i]) {
				room++
			}
		}
		if own := all; min(own.least, room, o.got) > 0 {
			own.least = min(own.least, room, o.got)
			quotas[k] = append(quotas[k], own)
			all.least -= own.least
		}
	}
}
