package solver

import "slices"

// Cost is the cost of a choice. The parts are compared in order, the most important one
// first.
type Cost [8]int64

// Add adds d to c.
func (c *Cost) Add(d *Cost) {
	for i := range c {
		c[i] += d[i]
	}
}

// Sub subtracts d from c.
func (c *Cost) Sub(d *Cost) {
	for i := range c {
		c[i] -= d[i]
	}
}

// Less reports whether c is lower than d.
func (c *Cost) Less(d *Cost) bool {
	for i := range c {
		if c[i] != d[i] {
			return c[i] < d[i]
		}
	}
	return false
}

func (c *Cost) compare(d *Cost) int { return slices.Compare(c[:], d[:]) }
