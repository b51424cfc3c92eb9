package solver

import "slices"

// Matching gives each node to at most one pool. It finds out how many nodes the pools can
// have at the same time (bipartite matching with augmenting paths).
//
// A pool can grow if any exchange of nodes between the pools makes that possible. For
// example, pool a may use nodes 1 and 2, and pool b only node 1. Then a gives node 1 to b
// and takes node 2. No pool ever gets smaller.
type Matching struct {
	// Got has the number of nodes of each pool.
	Got []int

	fits  [][]bool // by class, then pool
	nodes []int    // by class
	idle  []int    // by class: nodes without a pool
	held  [][]int  // by class, then pool
	fixed [][]bool // by class, then pool: the pool has nodes that Grow must not move

	// The result of the last search. via[pool] is the class through which the search
	// reached the pool. from[class] is the pool from which it reached the class.
	via, from []int
	queue     []int // room for the pools that search reaches
}

const (
	start   = -1 // the search began here
	unknown = -2
)

// MatchingOf returns a matching in which all nodes are still idle. fits reports whether a
// node may join a pool.
func MatchingOf(nodes, pools int, fits func(node, pool int) bool) *Matching {
	m := NewMatching(pools)
	classes, sizes := Classes(nodes, pools, fits)
	for class, fits := range classes {
		m.Add(fits, sizes[class])
	}
	return m
}

// NewMatching returns a matching without nodes.
func NewMatching(pools int) *Matching {
	return &Matching{Got: make([]int, pools), via: make([]int, pools), queue: make([]int, pools)}
}

// Add adds a class of nodes that fit the same pools. The caller may change fits between
// the calls of Grow. Such a change does not remove nodes from their pools.
func (m *Matching) Add(fits []bool, nodes int) {
	m.fits, m.idle, m.from = append(m.fits, fits), append(m.idle, nodes), append(m.from, unknown)
	m.held, m.fixed = append(m.held, make([]int, len(m.Got))), append(m.fixed, make([]bool, len(m.Got)))
	m.nodes = append(m.nodes, nodes)
}

// Grow gives a pool more nodes until it has size nodes. If that is not possible, it returns
// the pools that compete for the same nodes, this one included. These pools already hold
// every node that they could use (Hall, On representatives of subsets, 1935).
func (m *Matching) Grow(pool, size int) (competitors []int) {
	for m.Got[pool] < size {
		reached, end := m.search(pool)
		if end == start {
			return slices.Clone(reached)
		}
		m.move(pool, end, size-m.Got[pool])
	}
	return nil
}

// search looks for a class with an idle node that the pool can get by an exchange.
func (m *Matching) search(pool int) (reached []int, end int) {
	for r := range m.via {
		m.via[r] = unknown
	}
	for c := range m.from {
		m.from[c] = unknown
	}
	m.via[pool] = start
	reached = append(m.queue[:0], pool)
	for at := 0; at < len(reached); at++ {
		q := reached[at]
		for c := range m.fits {
			if !m.fits[c][q] || m.from[c] != unknown {
				continue
			}
			m.from[c] = q
			if m.idle[c] > 0 {
				return reached, c
			}
			for r, n := range m.held[c] {
				if n > 0 && m.via[r] == unknown {
					m.via[r] = c
					reached = append(reached, r)
				}
			}
		}
	}
	return reached, start
}

// move applies the exchange that search found. The pool gains up to `most` nodes.
func (m *Matching) move(pool, end, most int) {
	amount := min(most, m.idle[end])
	for c := end; m.from[c] != pool; c = m.via[m.from[c]] {
		amount = min(amount, m.held[m.via[m.from[c]]][m.from[c]])
	}
	m.idle[end] -= amount
	m.Got[pool] += amount
	for c := end; ; {
		q := m.from[c]
		m.held[c][q] += amount
		if q == pool {
			return
		}
		c = m.via[q]
		m.held[c][q] -= amount
	}
}

// Fix makes the pool keep the nodes that it has. Grow cannot move them to other pools.
func (m *Matching) Fix(pool int) {
	for c, held := range m.held {
		if held[pool] > 0 {
			m.fixed[c][pool], held[pool] = true, 0
		}
	}
}

// Competitors returns the pools that have nodes which fit this pool.
func (m *Matching) Competitors(pool int) []int {
	var competitors []int
	for r := range m.Got {
		for c := range m.fits {
			if m.fits[c][pool] && (m.held[c][r] > 0 || m.fixed[c][r]) {
				competitors = append(competitors, r)
				break
			}
		}
	}
	return competitors
}

// Fitting counts the nodes, idle or not, that fit at least one of the given pools.
func (m *Matching) Fitting(pools ...int) int {
	sum := 0
	for c, fits := range m.fits {
		if slices.ContainsFunc(pools, func(k int) bool { return fits[k] }) {
			sum += m.nodes[c]
		}
	}
	return sum
}
