package solver

import "slices"

// Class is a group of nodes in the same place that cost the same.
type Class struct {
	Place int
	// Pools that the nodes may join, sorted, and the cost of each node there.
	Pools []int
	Costs []Cost
	// Now is the nodes' current pool, or None. It only makes the search faster.
	Now int
}

// class counts the nodes of a [Class] in each pool. Its lists have one entry for each
// pool that the nodes may join, and a last entry for nodes without a pool.
type class struct {
	place  int
	pools  []int // without the last entry
	costs  []Cost
	count  []int
	listed []bool // whether graph.here has the entry
}

// members are the nodes of a class in one pool. pool is an index into class.count.
type members struct{ class, pool int }

// index returns the index of a pool in the lists of the class, or -1.
func (c *class) index(pool int) int {
	at, there := slices.BinarySearch(c.pools, pool)
	if !there {
		return -1
	}
	return at
}

// Classes groups nodes with equal flags. It returns the flags of each class, and its
// number of nodes.
func Classes(nodes, flags int, flag func(node, at int) bool) (classes [][]bool, sizes []int) {
	known := map[string]int{}
	own, key := make([]bool, flags), make([]byte, flags)
	class := 0
	for i := range nodes {
		clear(key)
		for at := range flags {
			if own[at] = flag(i, at); own[at] {
				key[at] = 1
			}
		}
		if i > 0 && slices.Equal(own, classes[class]) { // neighbours are often alike
			sizes[class]++
			continue
		}
		var there bool
		class, there = known[string(key)]
		if !there {
			class = len(classes)
			known[string(key)] = class
			classes, sizes = append(classes, slices.Clone(own)), append(sizes, 0)
		}
		sizes[class]++
	}
	return classes, sizes
}
