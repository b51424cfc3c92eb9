// Package solver assigns nodes to pools. It answers two questions:
//
//   - How many nodes can all pools get at the same time? See [Matching].
//   - Which nodes should they get, if each choice has a cost? See [Cheapest].
//
// The package knows only numbers. Pools, places and nodes are counted from 0. It must not
// know topologies, records or reasons: package placement translates them.
//
// Interchangeable nodes form a class. So the running time depends mostly on the number of
// classes, not on the number of nodes.
package solver

// None stands for the pool of a node that has none.
const None = -1

// Choice is the input of [Cheapest]: the pools, and the nodes that may join them.
type Choice struct {
	Pools   []Pool
	Classes []Class
	// Nodes has the class of each node.
	Nodes []int32
	// Places is the number of places.
	Places int
}

// Pool is a pool, with the costs that depend on all of its nodes.
type Pool struct {
	// Size is the number of nodes that the pool gets.
	Size int
	// Areas must be nested: if two areas of a pool share a place, one of them must contain
	// the other.
	Areas []Areas
}

// Areas divides places into areas that do not overlap. Each area has a cost that depends
// on the pool's number of nodes in it.
type Areas struct {
	// Of has the area of each place, or None.
	Of []int
	// Each area adds a cost to Cost[Part]. With n nodes in the area, the cost is Unit*n*n if
	// Least is 0. Otherwise there is only one area, and its cost is Unit*max(0, Least-n).
	Part  int
	Unit  int64
	Least int
}

// Cheapest finds the cheapest nodes for all pools, and returns the pool of each node. ok
// is false if the pools cannot have their sizes at the same time.
//
// If several choices cost the same, the first node joins the first pool that is possible
// in any of them, then the second node, and so on. So the result does not depend on how
// the search begins.
//
// The problem is a min-cost flow, solved by successive shortest paths. The graph has a
// vertex for each pool and area, so it does not grow with the number of nodes. An edge
// stands for the nodes of a class that can move between two vertices.
//
// The search begins with the current members. They are usually optimal for the current
// pool sizes, so only the differences must be computed. If a few exchanges do not make
// them optimal, the search begins again with empty pools.
func Cheapest(c *Choice) (pools []int, ok bool) {
	if len(c.Nodes) == 0 {
		return nil, true
	}
	g := newGraph(c)
	if g.start() && !g.removeNegativeCycles(len(c.Pools)+4) {
		g = newGraph(c)
	}
	missing := 0
	for k := range c.Pools {
		for g.size[k] > c.Pools[k].Size {
			if !g.augment(g.root[k], func(to int) bool { return to == None }) {
				return nil, false
			}
		}
		missing += c.Pools[k].Size - g.size[k]
	}
	if missing > 0 {
		g.idleNodes = newIdleNodes(g)
	}
	for ; missing > 0; missing-- {
		if !g.augment(g.idle, func(to int) bool { return to != None && g.size[to] < c.Pools[to].Size }) {
			return nil, false
		}
	}
	return g.firstOfEqual(), true
}

// start puts nodes into their current pools, and reports whether any node has a pool.
func (g *graph) start() bool {
	found := false
	for number := range g.classes {
		c := &g.classes[number]
		if at := c.index(g.choice.Classes[number].Now); at >= 0 {
			g.move(number, len(c.pools), at, c.count[len(c.pools)])
			found = true
		}
	}
	return found
}
