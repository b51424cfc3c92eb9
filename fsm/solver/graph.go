package solver

// graph is the residual graph of a min-cost flow.
//
// Each pool is a tree of nested areas. A member of a pool is at the leaf of its place. All
// nodes without a pool are at the vertex idle. An edge from a vertex to its parent adds a
// member to the vertex. An edge from the parent back to the vertex removes one.
type graph struct {
	choice   *Choice
	vertices []vertex
	idle     int
	root     []int   // by pool
	leaf     [][]int // by pool, then place
	size     []int   // by pool: the number of its members
	classes  []class
	here     [][]members // by vertex

	// Adding the potentials makes the cost of each edge zero or more, see augment. They are
	// zero while no node has a pool, since adding a member never lowers the cost.
	potential []Cost
	idleNodes *idleNodes // nil until the search needs it
	steps     []step     // the steps of the last search, and the vertices that it reached
	touched   []int
	queue     queue
}

func newGraph(choice *Choice) *graph {
	pools := len(choice.Pools)
	g := &graph{choice: choice, root: make([]int, pools), leaf: make([][]int, pools), size: make([]int, pools)}
	for k := range choice.Pools {
		g.addPool(k)
	}
	g.idle = g.add(vertex{pool: None, parent: None})
	g.potential, g.steps = make([]Cost, len(g.vertices)), make([]step, len(g.vertices))
	g.here = make([][]members, len(g.vertices))
	g.queue = newQueue(len(g.vertices))
	g.addClasses()
	return g
}

// addClasses adds the nodes. At first, none of them has a pool.
func (g *graph) addClasses() {
	for at := range g.choice.Classes {
		from := &g.choice.Classes[at]
		n := len(from.Pools) + 1
		c := class{place: from.Place, pools: from.Pools, costs: make([]Cost, n), count: make([]int, n), listed: make([]bool, n)}
		for at, k := range from.Pools {
			c.costs[at] = from.Costs[at]
			for _, areas := range g.choice.Pools[k].Areas {
				if areas.Least > 0 && areas.Of[c.place] == None {
					c.costs[at][areas.Part] += areas.Unit // see vertex.price
				}
			}
		}
		g.classes = append(g.classes, c)
	}
	sizes := make([]int, len(g.classes))
	for _, c := range g.choice.Nodes {
		sizes[c]++
	}
	for number, n := range sizes {
		g.put(number, len(g.classes[number].pools), n)
	}
}

// vertexOf returns the leaf vertex of m, or the idle vertex if m has no pool.
func (g *graph) vertexOf(m members) int {
	c := &g.classes[m.class]
	if m.pool == len(c.pools) {
		return g.idle
	}
	return g.leaf[c.pools[m.pool]][c.place]
}

// put adds nodes of a class to a pool, or removes them if by is negative.
func (g *graph) put(number, pool, by int) {
	c := &g.classes[number]
	v := g.change(number, pool, by)
	if v == g.idle {
		return
	}
	g.size[c.pools[pool]] += by
	for ; v >= 0; v = g.vertices[v].parent {
		g.vertices[v].count += by
	}
}

// change changes the number of nodes of a class in a pool, and returns their vertex.
func (g *graph) change(number, pool, by int) int {
	c, m := &g.classes[number], members{number, pool}
	c.count[pool] += by
	v := g.vertexOf(m)
	if !c.listed[pool] {
		c.listed[pool] = true
		g.here[v] = append(g.here[v], m)
	}
	return v
}

// move moves nodes of a class from one pool to another.
func (g *graph) move(number, from, to, nodes int) {
	g.put(number, from, -nodes)
	g.put(number, to, nodes)
	if g.idleNodes != nil {
		g.idleNodes.moved(number, from, to)
	}
}
