package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/solver"
)

// nest divides a quota whose part partly overlaps with a place of a spread key, or with
// another quota. For example, nodes with fast disks can be in all zones. Each place then
// gets a quota of its own. The solver needs this, since its areas must be nested.
func (x *choice) nest(quotas [][]quota) [][]quota {
	if !slices.ContainsFunc(quotas, func(q []quota) bool { return len(q) > 0 }) {
		return quotas
	}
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
// although neither contains the other. a and b map each place to its area.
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

// divide divides a quota among places. Places with current members come first. Other members
// come from the places with the fewest members, which keeps the pool spread. If the pool has
// all its members, nodes that are down count too. Otherwise an outage would move members.
func (x *choice) divide(k int, q *quota, p partition, spread []solver.Areas) []quota {
	room, present, least := make([]int, len(p.samples)), make([]int, len(p.samples)), make([]int, len(p.samples))
	o, members := &x.openings[k], 0
	for i := range x.nodes {
		if o.hasSlot[i] && o.refusals[i] == eligible.Yes {
			members++
		}
	}
	for i := range x.nodes {
		if q.in[i] && (o.refusals[i] == eligible.Yes || members >= o.got && countsForSize(o.refusals[i])) {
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
			needsNew := least[place] >= present[place]
			price = append(price[:0], int(oneIf(needsNew)))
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
