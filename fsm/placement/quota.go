package placement

import (
	"slices"

	"roster/fsm/eligible"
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

// areas returns the part of the quota as an area.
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
	if slices.ContainsFunc(quotas, func(q []quota) bool { return len(q) > 0 }) {
		return x.nest(quotas)
	}
	return quotas
}

// shareFloor divides a floor among the pools that have the service. They fill it in the
// order of the file, as far as their sizes and nodes allow. Nodes count up or down, as
// they do for sizes. Otherwise an outage would move members of the other pools.
func (x *choice) shareFloor(quotas [][]quota, s int, all quota) {
	for _, k := range x.group {
		if all.least <= 0 || !slices.Contains(x.pools[k].services, s) {
			continue
		}
		o, room := &x.openings[k], 0
		for i, in := range all.in {
			if in && fits(o.refusals[i]) {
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

// nest divides a quota whose part partly overlaps with a place of a spread key, or with
// another quota. For example, nodes with fast disks can be in all zones. Each place then
// gets a quota of its own. The solver needs this, since its areas must be nested.
func (x *choice) nest(quotas [][]quota) [][]quota {
	nested := make([][]quota, len(quotas))
	p := x.findPlaces(quotas)
	for _, k := range x.group {
		fitting := x.fitting(k, p)
		spread, _ := x.spreadAreas(k, p, fitting)
		all := slices.Clone(spread)
		for _, q := range quotas[k] {
			areas := q.areas(p.samples, fitting)
			if slices.ContainsFunc(all, func(other solver.Areas) bool { return overlapPartly(areas.Of, other.Of) }) {
				// A quota for a single place never overlaps partly.
				nested[k] = append(nested[k], x.divide(k, &q, p, spread)...)
				continue
			}
			all, nested[k] = append(all, areas), append(nested[k], q)
		}
	}
	return nested
}

// overlapPartly reports whether an area of a and an area of b have places in common,
// although neither contains the other. Both have the area of each place.
func overlapPartly(a, b []int) bool {
	inA, inB, both := map[int]int{}, map[int]int{}, map[[2]int]int{}
	for place, x := range a {
		y := b[place]
		inA[x]++
		inB[y]++
		if x != solver.None && y != solver.None {
			both[[2]int{x, y}]++
		}
	}
	for pair, n := range both {
		if n < inA[pair[0]] && n < inB[pair[1]] {
			return true
		}
	}
	return false
}

// divide divides a quota among places. Places with present members come first. Other
// members come from the places with the fewest members, which keeps the pool spread. If
// the pool has all its members, nodes count up or down. Otherwise an outage would move
// members.
func (x *choice) divide(k int, q *quota, p partition, spread []solver.Areas) []quota {
	room, present, least := make([]int, len(p.samples)), make([]int, len(p.samples)), make([]int, len(p.samples))
	o, members := &x.openings[k], 0
	for i := range x.nodes {
		if o.hasSlot[i] && o.refusals[i] == eligible.Yes {
			members++
		}
	}
	for i := range x.nodes {
		if q.in[i] && (o.refusals[i] == eligible.Yes || members >= o.got && fits(o.refusals[i])) {
			room[p.of[i]]++
			if o.hasSlot[i] {
				present[p.of[i]]++
			}
		}
	}
	crowded := make([][maxSpread]int, len(p.samples)) // members by area, then level
	var price, cheapest []int
	for range q.least {
		best := -1
		for place := range p.samples {
			if least[place] == room[place] {
				continue
			}
			price = append(price[:0], 0)
			if least[place] >= present[place] {
				price[0] = 1
			}
			for level, areas := range spread {
				price = append(price, crowded[areas.Of[place]][level])
			}
			if best < 0 || slices.Compare(price, cheapest) < 0 {
				best, cheapest, price = place, price, cheapest
			}
		}
		if best < 0 {
			break
		}
		least[best]++
		for level, areas := range spread {
			crowded[areas.Of[best]][level]++
		}
	}
	var shares []quota
	for place, n := range least {
		if n == 0 {
			continue
		}
		share := quota{least: n, in: make([]bool, len(x.nodes)), service: q.service, floor: q.floor}
		for i := range x.nodes {
			share.in[i] = int(p.of[i]) == place
		}
		shares = append(shares, share)
	}
	return shares
}
