package fsm

import (
	"slices"
	"sort"
	"sync"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// nodeTable has the records of all nodes, sorted by id and cut into pages. It never changes: a new
// version shares the pages that stay the same. Nodes are not in the database with the other tables,
// because one wave replaces a thousand of them, and that took a quarter of its time in Apply.
type nodeTable []*nodePage

// nodePage has 1 to nodesPerPage nodes.
type nodePage struct {
	ids   []string
	nodes []*v1.Node
}

const nodesPerPage = 64

// newNodeTable returns a table with nodes that are sorted by id.
func newNodeTable(nodes []*v1.Node) (t nodeTable) {
	for some := range slices.Chunk(nodes, nodesPerPage) {
		t = append(t, &nodePage{slice.Map(some, (*v1.Node).GetId), slices.Clone(some)})
	}
	return t
}

// locate returns where an id is or belongs. The table must have a page.
func (t nodeTable) locate(id string) (page, at int, found bool) {
	page = sort.Search(len(t)-1, func(i int) bool { return id < t[i+1].ids[0] })
	at, found = slices.BinarySearch(t[page].ids, id)
	return page, at, found
}

// find returns a node, or nil.
func (t nodeTable) find(id string) *v1.Node {
	if len(t) == 0 {
		return nil
	}
	page, at, found := t.locate(id)
	if !found {
		return nil
	}
	return t[page].nodes[at]
}

// all returns the nodes in a new slice.
func (t nodeTable) all() []*v1.Node {
	return slices.Concat(slice.Map(t, func(p *nodePage) []*v1.Node { return p.nodes })...)
}

// with returns the table after some changes. A nil record removes its node. ids has the sorted keys of changes.
func (t nodeTable) with(ids []string, changes map[string]*v1.Node) nodeTable {
	if len(ids) == 0 {
		return t
	}
	t = slices.Clone(t)
	var own *nodePage // the page that was copied last; it still shares its ids
	for _, id := range ids {
		if len(t) == 0 {
			t = nodeTable{{}}
		}
		page, at, found := t.locate(id)
		if t[page] != own {
			own = &nodePage{t[page].ids, slices.Clone(t[page].nodes)}
			t[page] = own
		}
		switch n := changes[id]; {
		case n != nil && found:
			own.nodes[at] = n
		case n != nil:
			own.ids, own.nodes = slices.Insert(slices.Clone(own.ids), at, id), slices.Insert(own.nodes, at, n)
		case found:
			own.ids, own.nodes = slices.Delete(slices.Clone(own.ids), at, at+1), slices.Delete(own.nodes, at, at+1)
		}
		if size := len(own.nodes); size == 0 || size > nodesPerPage {
			halves := slices.Concat(newNodeTable(own.nodes[:size/2]), newNodeTable(own.nodes[size/2:]))
			t = slices.Replace(t, page, page+1, halves...)
		}
	}
	return t
}

// nodeWatches has the channels of State.NodeAndWatch. It is safe for concurrent use.
type nodeWatches struct {
	mu     sync.Mutex
	newest nodeTable
	open   map[string]chan struct{}
}

// watch returns a channel that is closed once the newest record of a node is not seen.
func (w *nodeWatches) watch(id string, seen *v1.Node) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.newest.find(id) != seen {
		closed := make(chan struct{})
		close(closed)
		return closed
	}
	if w.open == nil {
		w.open = map[string]chan struct{}{}
	}
	if w.open[id] == nil {
		w.open[id] = make(chan struct{})
	}
	return w.open[id]
}

// advance closes the channels of the nodes that differ in a new table.
func (w *nodeWatches) advance(next nodeTable) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, changed := range w.open {
		if next.find(id) != w.newest.find(id) {
			close(changed)
			delete(w.open, id)
		}
	}
	w.newest = next
}
