package placement

import (
	"maps"
	"slices"
	"strings"

	"roster/fsm/floor"
	"roster/fsm/solver"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// difference compares the chosen members (before) with the best choice that puts a given
// node into a given pool (after).
type difference struct {
	*choice
	node, pool    int
	before, after []int // by node: its pool
}

// reason returns why it would cost more to have the node in the pool: the first
// preference whose cost rises.
func (d *difference) reason() *v1.Reason {
	if d.after == nil || d.after[d.node] != d.pool {
		return reasons.New(reasons.ObserversKeepSlots)
	}
	before, more := d.cost(d.before), d.cost(d.after)
	more.Sub(&before)
	for _, r := range preferences {
		// Round, because less important rules in the same part can lower the sum a little.
		switch n := (more[r.part] + r.unit/2) / r.unit; {
		case n <= 0:
			continue
		case r == missingForFloors:
			return d.floorReason()
		case slices.Contains(unevenSpread, r):
			return d.spreadReason(slices.Index(unevenSpread, r))
		case r == lastOfKind && d.pools[d.pool].GetShared():
			return reasons.New(reasons.SharedAvoidsOnlyNode)
		case r.hasAmount:
			return reasons.New(r.reason, "more", reasons.Number(n))
		}
		return reasons.New(r.reason)
	}
	return d.firstNodeReason()
}

// cost returns the total cost of a choice. members has the pool of each node.
func (x *choice) cost(members []int) solver.Cost {
	var sum solver.Cost
	for i, k := range members {
		if slices.Contains(x.group, k) {
			c := x.memberCost(i, k)
			sum.Add(&c)
		}
	}
	for _, k := range x.group {
		for _, q := range x.quotas[k] {
			sum[missingForFloors.part] += missingForFloors.unit * q.lacks(k, members)
		}
		for _, level := range x.spreadLevels(k) {
			r := unevenSpread[level]
			sum[r.part] += r.unit * squares(x.spreadOver(k, level, members))
		}
	}
	return sum
}

// spreadOver returns the number of members of a pool for each value of a spread key.
func (c *cluster) spreadOver(k, level int, members []int) map[string]int {
	counts := map[string]int{}
	for i := range members {
		if members[i] == k {
			counts[spreadValue(c.nodes[i].Node, c.pools[k].GetSpread(), level)]++
		}
	}
	return counts
}

func squares(counts map[string]int) int64 {
	sum := 0
	for _, n := range counts {
		sum += n * n
	}
	return int64(sum)
}

// floorReason names a floor over a part of the nodes that would lack members.
func (d *difference) floorReason() *v1.Reason {
	for _, k := range d.group {
		for _, q := range d.quotas[k] {
			if q.lacks(k, d.after) > q.lacks(k, d.before) {
				return reasons.New(reasons.FloorNeedsOthers, "service", q.service, "floor", reasons.Number(q.floor.GetMin()), "part", floor.PartName(q.floor.GetWhere()))
			}
		}
	}
	return reasons.New(reasons.FloorNeedsOthers)
}

// spreadReason names a place that would have too many members of a pool.
func (d *difference) spreadReason(level int) *v1.Reason {
	for _, k := range d.group {
		if level >= len(d.pools[k].GetSpread()) {
			continue
		}
		before, after := d.spreadOver(k, level, d.before), d.spreadOver(k, level, d.after)
		if squares(after) <= squares(before) {
			continue
		}
		worst, all := "", 0
		for _, value := range slices.Sorted(maps.Keys(after)) {
			all += after[value]
			if after[value] > before[value] && (worst == "" || after[value] > after[worst]) {
				worst = value
			}
		}
		return reasons.New(reasons.SpreadWorse, "pool", d.pools[k].GetName(), "place", placeName(d.pools[k].GetSpread(), worst),
			"members", reasons.Number(after[worst]), "size", reasons.Number(all))
	}
	return reasons.New(reasons.SpreadWorse)
}

// placeName returns a readable name for the result of spreadValue, such as
// `zone=a/a1,rack=1`.
func placeName(keys []string, value string) string {
	var parts []string
	for level, label := range strings.Split(strings.TrimSuffix(value, "\x00"), "\x00") {
		if keys[level] == "zone" {
			parts = nil // the name of the zone includes the region
		}
		parts = append(parts, keys[level]+"="+strings.TrimPrefix(label, "="))
	}
	return strings.Join(parts, ",")
}

// firstNodeReason names the node that comes first when both choices cost the same.
func (d *difference) firstNodeReason() *v1.Reason {
	for i := range d.before {
		if d.before[i] != d.pool || d.after[i] == d.pool {
			continue
		}
		n := d.nodes[i].Node
		if bucket(n) > bucket(d.nodes[d.node].Node) {
			return reasons.New(reasons.OtherNodeFirst, "node", n.GetId(), "by", "capacity")
		}
		if i < d.node {
			return reasons.New(reasons.OtherNodeFirst, "node", n.GetId(), "by", "id")
		}
	}
	return reasons.New(reasons.OtherNodeFirst)
}
