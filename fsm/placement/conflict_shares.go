package placement

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// shareConflicts finds conflicts with pools that have a weight or `all`. Their formula can give
// them so many nodes that another pool stays short, although the minimums of all pools
// could be met together.
//
// shareConflicts reduces other pools to their minimum, and asks Place whether the
// shortage disappears. Pools in explained belong to other conflicts, and get no nodes.
func (c *cluster) shareConflicts(v View, explained map[int]bool) []*v1.Conflict {
	v.Topology = proto.CloneOf(v.Topology)
	for _, pool := range v.Topology.GetPools() {
		if explained[c.byName[pool.GetName()]] {
			pool.Size, pool.Min = &v1.Pool_Count{}, proto.Uint32(0)
		}
	}
	target, err := Place(v)
	if err != nil {
		return nil
	}
	var found []*v1.Conflict
	for _, shortage := range target.Shortages {
		k, there := c.byName[shortage.GetPool()]
		if !there {
			continue
		}
		others := slice.Filter(indexes(c.exclusive), func(j int) bool { return j != k && kind(c.pools[j].Pool) != byCount })
		short := func(kept []int) bool { return isShort(c.withShares(v, others, kept), shortage.GetPool()) }
		var causes []int // none if the shortage remains when the others have only their minimum
		if !short(nil) {
			causes = minimal(nil, nil, others, short)
		}
		slices.Sort(causes)
		found = append(found, c.shareConflict(k, causes, shortage.GetReason()))
	}
	return found
}

// withShares returns a view in which each pool in others has its `min` as a fixed count.
// The pools in kept are not changed.
func (c *cluster) withShares(v View, others, kept []int) View {
	v.Topology = proto.CloneOf(v.Topology)
	for _, pool := range v.Topology.GetPools() {
		if j := c.byName[pool.GetName()]; slices.Contains(others, j) && !slices.Contains(kept, j) {
			pool.Size = &v1.Pool_Count{Count: pool.GetMin()}
		}
	}
	return v
}

// minimal returns a minimal subset of rules such that holds(kept + subset) is true. It
// splits the rules in halves, so it calls holds rarely (QuickXplain, Junker, 2004).
func minimal(kept, tried, rules []int, holds func(kept []int) bool) []int {
	if len(tried) > 0 && holds(kept) {
		return nil
	}
	if len(rules) == 1 {
		return rules
	}
	left, right := rules[:len(rules)/2], rules[len(rules)/2:]
	second := minimal(slices.Concat(kept, left), left, right, holds)
	first := minimal(slices.Concat(kept, second), second, left, holds)
	return slices.Concat(first, second)
}

// isShort asks Place whether a pool has a shortage.
func isShort(v View, pool string) bool {
	target, err := Place(v)
	return err == nil && slices.ContainsFunc(target.Shortages, func(s *v1.Shortage) bool { return s.GetPool() == pool })
}
