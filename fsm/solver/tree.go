package solver

import (
	"cmp"
	"slices"
)

// vertex is an area of a pool, or all places (the root), or idle.
type vertex struct {
	pool   int
	parent int // None for a root and for idle
	count  int // members at this vertex and below it
	below  []int
	// See Areas. least is 0 if the vertex is not for a minimum.
	part  int
	unit  int64
	least int
}

// price returns the cost of one more member when the vertex has count members. With a
// minimum, each member above it costs unit, as does each member outside the area (see
// addClasses). The pool's size is fixed, so this equals the cost of the missing members
// plus a constant.
func (v *vertex) price(count int) int64 {
	switch {
	case v.least == 0:
		return v.unit * int64(2*count+1)
	case count < v.least:
		return 0
	}
	return v.unit
}

func (g *graph) add(v vertex) int {
	g.vertices = append(g.vertices, v)
	return len(g.vertices) - 1
}

// addPool adds the tree of a pool. Areas with more places are closer to the root.
func (g *graph) addPool(k int) {
	all := g.choice.Pools[k].Areas
	g.root[k] = g.add(vertex{pool: k, parent: None})
	sizes := make([][]int, len(all)) // in places
	for at := range all {
		sizes[at] = make([]int, slices.Max(all[at].Of)+1)
		for _, area := range all[at].Of {
			if area != None {
				sizes[at][area]++
			}
		}
	}
	leaves := make([]int, g.choice.Places)
	known := map[[3]int]int{} // by parent, index in all, and area
	var nested []int
	for place := range leaves {
		nested = nested[:0]
		for at := range all {
			if all[at].Of[place] != None {
				nested = append(nested, at)
			}
		}
		slices.SortStableFunc(nested, func(a, b int) int {
			return cmp.Compare(sizes[b][all[b].Of[place]], sizes[a][all[a].Of[place]])
		})
		parent := g.root[k]
		for _, at := range nested {
			key := [3]int{parent, at, all[at].Of[place]}
			v, there := known[key]
			if !there {
				v = g.add(vertex{pool: k, parent: parent, part: all[at].Part, unit: all[at].Unit, least: all[at].Least})
				g.vertices[parent].below = append(g.vertices[parent].below, v)
				known[key] = v
			}
			parent = v
		}
		leaves[place] = parent
	}
	g.leaf[k] = leaves
}
