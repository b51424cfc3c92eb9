package placement

import (
	"slices"

	"roster/fsm/location"
	"roster/fsm/solver"
	v1 "roster/proto/roster/v1"
)

// findPlaces groups the nodes into places. The nodes of a place have the same values for
// all spread keys of the pools, and count for the same quotas.
func (x *choice) findPlaces(quotas [][]quota) partition {
	var keys []string
	for _, k := range x.group {
		for _, spread := range x.pools[k].GetSpread() {
			keys = append(keys, location.Keys(spread)...)
		}
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	parts := slices.Concat(quotas...)
	return partitionBy(len(x.nodes), func(b []byte, i int) []byte {
		for _, key := range keys {
			value, there := location.Label(x.nodes[i].Node, key)
			b = appendLabel(b, value, there)
		}
		for _, q := range parts {
			b = appendFlags(b, q.in[i])
		}
		return b
	})
}

// fitting returns how many nodes in each place fit a pool. A place without such nodes
// belongs to no area.
func (x *choice) fitting(k int, p partition) []int {
	fitting := make([]int, len(p.samples))
	for i, r := range x.openings[k].refusals {
		if countsForSize(r) {
			fitting[p.of[i]]++
		}
	}
	return fitting
}

// spreadAreas returns the areas of the spread keys, and the levels of these keys. It leaves
// out keys with a different value for each node, such as `id`, since they cannot improve
// the spread.
func (x *choice) spreadAreas(k int, p partition, fitting []int) (all []solver.Areas, levels []int) {
	for level := range x.pools[k].GetSpread() {
		areas := solver.Areas{Of: make([]int, len(p.samples)), Part: unevenSpread[level].part, Unit: unevenSpread[level].unit}
		numbers := map[string]int{}
		separates := false
		for place, i := range p.samples {
			areas.Of[place] = solver.None
			if fitting[place] == 0 {
				continue
			}
			value := spreadValue(x.nodes[i].Node, x.pools[k].GetSpread(), level)
			number, there := numbers[value]
			if !there {
				number = len(numbers)
				numbers[value] = number
			}
			areas.Of[place] = number
			separates = separates || there || fitting[place] > 1
		}
		if separates {
			all, levels = append(all, areas), append(levels, level)
		}
	}
	return all, levels
}

// spreadLevels returns the indexes of the pool's spread keys that can affect the cost.
func (x *choice) spreadLevels(k int) []int {
	_, levels := x.spreadAreas(k, x.places, x.fitting(k, x.places))
	return levels
}

// spreadValue returns a name for the node's place at one level of the spread keys. It
// includes the outer levels: the same rack name in two zones means two racks. All nodes
// without a label are in one place.
func spreadValue(n *v1.Node, keys []string, level int) string {
	var b []byte
	for _, key := range keys[:level+1] {
		value, there := location.Value(n, key)
		b = appendLabel(b, value, there)
	}
	return string(b)
}

func appendLabel(b []byte, value string, there bool) []byte {
	if there {
		b = append(b, '=')
		b = append(b, value...)
	}
	return append(b, 0)
}
