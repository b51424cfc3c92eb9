package fsm

import (
	"cmp"
	"slices"

	v1 "roster/proto/roster/v1"
)

// nodeChanges lists the recent changes of nodes, oldest first. It saves a search through all
// nodes, and costs Apply much less than an index of the table would. Each member keeps it for
// itself, so snapshots and hashes do not have it.
type nodeChanges struct {
	list journal[nodeChange]
	// after is the index after which the list has every change.
	after uint64
}

type nodeChange struct {
	index uint64
	id    string
}

// fewestNodeChanges is the least length at which the list is trimmed.
const fewestNodeChanges = 4096

// storeNodes puts the nodes that this entry has changed into the table and the list.
func (d *draft) storeNodes() {
	c, ids := &d.nodeChanges, sortedKeys(d.nodes.rows)
	d.nodeTable = d.nodeTable.with(ids, d.nodes.rows)
	for _, id := range ids {
		c.list.push(nodeChange{d.index, id})
	}
	for c.list.len() > max(fewestNodeChanges, 2*d.nodeCount) {
		c.after = c.list.at(0).index
		c.list.pop()
	}
}

// nodesAfter returns the nodes that changed after an index, by the index of the change, then by id.
func (s *State) nodesAfter(after uint64) (nodes []*v1.Node) {
	c := &s.nodeChanges
	if after < c.after {
		nodes = slices.DeleteFunc(slices.Clone(s.Nodes()), func(n *v1.Node) bool { return n.GetIndex() <= after })
		slices.SortStableFunc(nodes, func(a, b *v1.Node) int { return cmp.Compare(a.GetIndex(), b.GetIndex()) })
		return nodes
	}
	for i := c.list.len() - 1; i >= 0 && c.list.at(i).index > after; i-- {
		if n := s.Node(c.list.at(i).id); n.GetIndex() == c.list.at(i).index {
			nodes = append(nodes, n)
		}
	}
	slices.Reverse(nodes)
	return nodes
}
