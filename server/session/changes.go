package session

import "container/list"

// changeList has the nodes whose sessions have changed, each once, with the newest change last.
// Any number of readers can ask what has changed since they last asked.
type changeList struct {
	order  list.List // of *change
	byNode map[string]*list.Element
	// newest is the number of the last change.
	newest uint64
}

type change struct {
	node   string
	number uint64
}

func (c *changeList) note(node string) {
	e := c.byNode[node]
	if e == nil {
		e = c.order.PushBack(&change{node: node})
		c.byNode[node] = e
	}
	c.newest++
	e.Value.(*change).number = c.newest
	c.order.MoveToBack(e)
}

func (c *changeList) forget(node string) {
	if e := c.byNode[node]; e != nil {
		c.order.Remove(e)
		delete(c.byNode, node)
	}
}

// after returns the nodes with a change after the one with this number.
func (c *changeList) after(number uint64) (nodes []string) {
	for e := c.order.Back(); e != nil && e.Value.(*change).number > number; e = e.Prev() {
		nodes = append(nodes, e.Value.(*change).node)
	}
	return nodes
}
