package solver

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// A matching grows until the next node is not possible in any other way either. Then the
// competitors have all nodes that fit any of them.
func TestNoMatchingIsLarger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pools, nodes := rapid.IntRange(1, 3).Draw(t, "pools"), rapid.IntRange(0, 6).Draw(t, "nodes")
		fits := make([][]bool, nodes)
		for i := range fits {
			fits[i] = rapid.SliceOfN(rapid.Bool(), pools, pools).Draw(t, "fits")
		}
		m := NewMatching(pools)
		classes, sizes := Classes(nodes, pools, func(i, k int) bool { return fits[i][k] })
		for c := range classes {
			m.Add(classes[c], sizes[c])
		}
		for range 4 {
			k := rapid.IntRange(0, pools-1).Draw(t, "pool")
			before := slices.Clone(m.Got)
			competitors := m.Grow(k, m.Got[k]+rapid.IntRange(1, 2).Draw(t, "more"))
			want := slices.Clone(m.Got)
			if competitors != nil {
				want[k]++
			}
			if possible(fits, want, 0) != (competitors == nil) {
				t.Fatalf("%v grew to %v, competitors %v, with %v", before, m.Got, competitors, fits)
			}
			members := 0
			for _, r := range competitors {
				members += m.Got[r]
			}
			if competitors != nil && members != m.Fitting(competitors...) {
				t.Fatalf("competitors %v have %d nodes, with %v", competitors, members, fits)
			}
		}
	})
}

// possible tries all ways to give the nodes from i on to pools.
func possible(fits [][]bool, want []int, i int) bool {
	if slices.Max(want) == 0 {
		return true
	}
	if i == len(fits) {
		return false
	}
	for k := range want {
		if want[k] > 0 && fits[i][k] {
			want[k]--
			found := possible(fits, want, i+1)
			want[k]++
			if found {
				return true
			}
		}
	}
	return possible(fits, want, i+1)
}

// The test tries every choice. None may cost less than the result of Cheapest, or cost
// the same and come first.
func TestNoChoiceIsCheaper(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := anyChoice(t)
		at, ok := Cheapest(c)
		best, found := []int(nil), false
		var least Cost
		try, left := make([]int, len(c.Nodes)), make([]int, len(c.Pools))
		for k := range left {
			left[k] = c.Pools[k].Size
		}
		var walk func(i int)
		walk = func(i int) {
			if i == len(try) {
				if cost := price(c, try); slices.Max(left) == 0 && (!found || cost.Less(&least)) {
					best, least, found = slices.Clone(try), cost, true
				}
				return
			}
			for _, k := range append(slices.Clone(c.Classes[c.Nodes[i]].Pools), None) {
				try[i] = k
				if k == None {
					walk(i + 1)
				} else if left[k] > 0 {
					left[k]--
					walk(i + 1)
					left[k]++
				}
			}
		}
		walk(0)
		if ok != found || ok && !slices.Equal(at, best) {
			t.Fatalf("%v (possible: %v), but %v is cheaper (possible: %v) for %+v", at, ok, best, found, c)
		}
	})
}

// anyChoice draws pools that are spread over two levels of places, of which one may have
// a minimum.
func anyChoice(t *rapid.T) *Choice {
	c := &Choice{Places: 4}
	for range rapid.IntRange(1, 3).Draw(t, "pools") {
		p := Pool{Size: rapid.IntRange(0, 2).Draw(t, "size")}
		if rapid.Bool().Draw(t, "spread") {
			p.Areas = append(p.Areas, Areas{Of: []int{0, 0, 1, 1}, Part: 1, Unit: 1}, Areas{Of: []int{0, 1, 2, 3}, Part: 2, Unit: 1})
		}
		if rapid.Bool().Draw(t, "minimum") {
			p.Areas = append(p.Areas, Areas{Of: []int{None, None, 0, 0}, Part: 0, Unit: 1, Least: rapid.IntRange(1, 2).Draw(t, "least")})
		}
		c.Pools = append(c.Pools, p)
	}
	for range rapid.IntRange(1, 5).Draw(t, "classes") {
		class := Class{Place: rapid.IntRange(0, 3).Draw(t, "place"), Now: None}
		for k := range c.Pools {
			if rapid.IntRange(0, 3).Draw(t, "fits") > 0 {
				class.Pools = append(class.Pools, k)
				class.Costs = append(class.Costs, Cost{3: int64(rapid.IntRange(0, 2).Draw(t, "cost"))})
				if rapid.IntRange(0, 2).Draw(t, "now") == 0 {
					class.Now = k
				}
			}
		}
		c.Classes = append(c.Classes, class)
	}
	for range rapid.IntRange(1, 6).Draw(t, "nodes") {
		c.Nodes = append(c.Nodes, int32(rapid.IntRange(0, len(c.Classes)-1).Draw(t, "class")))
	}
	return c
}

// price computes the cost of a choice as [Areas] defines it.
func price(c *Choice, at []int) Cost {
	var sum Cost
	for i, k := range at {
		if k != None {
			class := &c.Classes[c.Nodes[i]]
			sum.Add(&class.Costs[slices.Index(class.Pools, k)])
		}
	}
	for k, pool := range c.Pools {
		for _, areas := range pool.Areas {
			counts := make([]int, 4)
			for i := range at {
				if area := areas.Of[c.Classes[c.Nodes[i]].Place]; at[i] == k && area != None {
					counts[area]++
				}
			}
			if areas.Least > 0 {
				sum[areas.Part] += areas.Unit * int64(max(0, areas.Least-counts[0]))
				continue
			}
			for _, n := range counts {
				sum[areas.Part] += areas.Unit * int64(n*n)
			}
		}
	}
	return sum
}
