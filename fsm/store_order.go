package fsm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"roster/fsm/schema"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// StoreOrder returns the stores in the order in which they joined, as node.StoreKey names them. If a pool
// has several stores, the plain name of a service leads to the first of them.
func (s *State) StoreOrder() []string { return s.storeOrder }

// storeUse describes the placed nodes of one store.
type storeUse struct {
	nodes  int
	oldest time.Time
}

// orderStores adds the new stores to the order, and forgets those that no node has any more.
func (d *draft) orderStores() {
	if d.cluster.GetSchema() < schema.Sixth || !d.changesStores() {
		return
	}
	uses := make(map[string]storeUse)
	for _, n := range d.nodes.list() {
		for _, store := range placedStores(n) {
			use, joined := uses[store], n.GetRegisterTime().AsTime()
			if use.nodes == 0 || joined.Before(use.oldest) {
				use.oldest = joined
			}
			use.nodes++
			uses[store] = use
		}
	}
	var order []string
	for _, store := range d.storeOrder {
		if uses[store].nodes > 0 {
			order = append(order, store)
			delete(uses, store)
		}
	}
	// When the schema rises, all stores are new. This order keeps each name with the store that has it then.
	added := slices.SortedFunc(maps.Keys(uses), func(a, b string) int {
		return cmp.Or(uses[b].nodes-uses[a].nodes, uses[a].oldest.Compare(uses[b].oldest), cmp.Compare(a, b))
	})
	d.storeOrder = append(order, added...)
}

// changesStores reports whether this entry raised the schema, or changed the stores of a node.
func (d *draft) changesStores() bool {
	if d.cluster.GetSchema() != d.base.cluster.GetSchema() {
		return true
	}
	for id, after := range d.nodes.rows {
		if !slices.Equal(placedStores(d.base.Node(id)), placedStores(after)) {
			return true
		}
	}
	return false
}

// placedStores returns the stores of the services of a node that may get clients, sorted. n may be nil.
func placedStores(n *v1.Node) (stores []string) {
	for _, claim := range n.GetClaims().GetServices() {
		if store := node.Store(n, claim.GetName()); store != "" && !node.Unplaced(n, claim.GetName()) {
			stores = append(stores, node.StoreKey(n.GetId(), store))
		}
	}
	slices.Sort(stores)
	return slices.Compact(stores)
}
