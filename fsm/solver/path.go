package solver

// step records how the search reached a vertex: from another vertex, by moving a node of
// a class. If class is negative, it moved along an edge of a pool's tree.
type step struct {
	from    int
	class   int
	a, b    int // the pools between which the node moves, as indexes into class.count
	seen    bool
	settled bool
}

// edge is an edge that leaves a vertex.
type edge struct {
	to    int
	class int
	a, b  int
	cost  Cost
}

// edges calls visit for every edge that leaves a vertex. visit may overwrite the cost.
func (g *graph) edges(v int, visit func(e *edge)) {
	at := &g.vertices[v]
	e := edge{class: None}
	if at.parent >= 0 {
		e.to = at.parent
		e.cost[at.part] = at.price(at.count)
		visit(&e)
	}
	for _, w := range at.below {
		if below := &g.vertices[w]; below.count > 0 {
			e.to, e.cost = w, Cost{}
			e.cost[below.part] = -below.price(below.count - 1)
			visit(&e)
		}
	}
	for _, m := range g.here[v] {
		c := &g.classes[m.class]
		if c.count[m.pool] == 0 {
			continue
		}
		e.class, e.a = m.class, m.pool
		for to := range c.count {
			if to == m.pool {
				continue
			}
			// This repeats vertexOf, because a call here makes the search measurably slower.
			e.to, e.b = g.idle, to
			if to < len(c.pools) {
				e.to = g.leaf[c.pools[to]][c.place]
			}
			e.cost = c.costs[to]
			e.cost.Sub(&c.costs[m.pool])
			visit(&e)
		}
	}
}

// augment moves nodes along the cheapest path that starts at the vertex from. The path ends
// at the idle vertex, or at the root of a pool for which end returns true. augment reports
// whether such a path exists.
//
// It uses Dijkstra's algorithm. Potentials make all costs non-negative, and the search
// stops as soon as the path is known (Edmonds and Karp, 1972). The order in which the
// ends are reached does not change the final result.
func (g *graph) augment(from int, end func(pool int) bool) bool {
	d := direct{}
	if from == g.idle {
		d = g.direct(end)
	}
	if d.ok && (d.cost == Cost{}) {
		// No path has a negative cost, so a direct path with cost zero is optimal.
		g.move(d.class, len(g.classes[d.class].pools), d.pool, 1)
		return true
	}
	to := g.search(from, end, &d)
	if to < 0 && !d.ok {
		return false
	}
	last := d.cost
	if to >= 0 {
		last = g.queue.cost[to]
	}
	for _, v := range g.touched {
		if g.steps[v].settled {
			g.potential[v].Add(&g.queue.cost[v])
			g.potential[v].Sub(&last)
		}
	}
	if to >= 0 {
		g.follow(g.steps, from, to)
	} else {
		g.move(d.class, len(g.classes[d.class].pools), d.pool, 1)
	}
	return true
}

// search returns the cheapest end vertex to reach, or None if none is cheaper than d.
func (g *graph) search(from int, end func(pool int) bool, d *direct) int {
	steps := g.steps
	for _, v := range g.touched {
		steps[v] = step{}
	}
	g.touched = append(g.touched[:0], from)
	steps[from].seen = true
	g.queue.reset()
	g.queue.push(from, &Cost{})
	for g.queue.len() > 0 {
		v := g.queue.pop()
		steps[v].settled = true
		if v != from && g.vertices[v].parent < 0 && end(g.vertices[v].pool) {
			return v
		}
		here := g.queue.cost[v]
		here.Add(&g.potential[v])
		g.edges(v, func(e *edge) {
			x := &steps[e.to]
			if x.settled {
				return
			}
			e.cost.Add(&here)
			e.cost.Sub(&g.potential[e.to])
			if x.seen && !e.cost.Less(&g.queue.cost[e.to]) || d.ok && !e.cost.Less(&d.cost) {
				return
			}
			if !x.seen {
				g.touched = append(g.touched, e.to)
			}
			*x = step{from: v, class: e.class, a: e.a, b: e.b, seen: true}
			g.queue.push(e.to, &e.cost)
		})
	}
	return None
}

// direct is a path that adds one idle node to a pool and moves no other node. The search
// can ignore all paths that cost more.
type direct struct {
	class, pool int
	cost        Cost
	ok          bool
}

func (g *graph) direct(end func(pool int) bool) (d direct) {
	for k, root := range g.root {
		if !end(k) {
			continue
		}
		number, price, ok := g.idleNodes.cheapest(root)
		if !ok {
			continue
		}
		price.Add(&g.potential[g.idle])
		price.Sub(&g.potential[root])
		if !d.ok || price.Less(&d.cost) {
			d = direct{number, g.classes[number].index(k), price, true}
		}
	}
	return d
}

// follow makes the moves of a path, beginning at its end.
func (g *graph) follow(steps []step, from, to int) {
	for v := to; ; {
		s := steps[v]
		if s.class >= 0 {
			g.move(s.class, s.a, s.b, 1)
		}
		v = s.from
		if v == from {
			break
		}
	}
}

// removeNegativeCycles makes the present choice the cheapest one for its sizes, and
// computes the potentials. To do so, it moves nodes along cycles with a negative cost. It
// returns false if there are more such cycles than limit.
func (g *graph) removeNegativeCycles(limit int) bool {
	for range limit {
		steps, distance := make([]step, len(g.vertices)), make([]Cost, len(g.vertices))
		changed := None
		for round := 0; round <= len(g.vertices); round++ {
			changed = None
			for v := range g.vertices {
				g.edges(v, func(e *edge) {
					e.cost.Add(&distance[v])
					if e.cost.Less(&distance[e.to]) {
						steps[e.to] = step{from: v, class: e.class, a: e.a, b: e.b}
						distance[e.to] = e.cost
						changed = e.to
					}
				})
			}
			if changed == None {
				g.potential = distance
				return true
			}
		}
		// If a vertex still gets cheaper after as many rounds as there are vertices, the
		// graph has a negative cycle. Going back that many steps leads to a vertex on
		// the cycle.
		for range g.vertices {
			changed = steps[changed].from
		}
		g.follow(steps, changed, changed)
	}
	return false
}
