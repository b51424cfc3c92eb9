package eligible

import (
	"maps"
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// Unguarded has the shared stores of Dovecot that have no groups of users, and get none from the topology.
// Such a store must not get a second node. It keeps the nodes that it has.
type Unguarded struct {
	health.Openers
	top *v1.Topology
}

// UnguardedStores finds those stores.
func UnguardedStores(top *v1.Topology, nodes []*v1.Node) Unguarded {
	all := health.OpenersWithoutGroups(nodes)
	if len(all) > 0 {
		asked := AskedGroupings(top, nodes)
		maps.DeleteFunc(all, func(store string, _ []*v1.Node) bool { return usergroup.On(asked[store]) })
	}
	return Unguarded{all, top}
}

// Blocks reports whether a service would make a node a further opener of such a store.
func (u Unguarded) Blocks(n *v1.Node, service string) bool {
	if len(u.Openers) == 0 {
		return false
	}
	store := health.OpenedStore(n, service)
	if Established(u.top, n, store) {
		return false
	}
	rivals := u.Rivals(n, store)
	if !servesStore(n, store) {
		return len(rivals) > 0
	}
	// Its Dovecot runs without a slot, as before the first topology. It may get the store's only slot.
	return slices.ContainsFunc(rivals, func(other *v1.Node) bool { return Established(u.top, other, store) })
}

// Add counts a node that begins to open a store.
func (u Unguarded) Add(n *v1.Node, store string) {
	if openers, isUnguarded := u.Openers[store]; isUnguarded {
		u.Openers[store] = append(openers, n)
	}
}

// servesStore reports whether a node has a placed service that opens a store.
func servesStore(n *v1.Node, store string) bool {
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return !node.Unplaced(n, a.GetService()) && health.OpenedStore(n, a.GetService()) == store
	})
}

// Established reports whether a topology, which may be nil, already lets a node open a store.
func Established(top *v1.Topology, n *v1.Node, store string) bool {
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return health.OpenedStore(n, a.GetService()) == store && ServesUnder(top, n, a)
	})
}

// ServesUnder reports whether a service serves because of a topology, which may be nil. A node that only
// observes has assignments for all that runs there, so it needs a slot.
func ServesUnder(top *v1.Topology, n *v1.Node, a *v1.Assignment) bool {
	if top == nil || a.GetWanted() != v1.Wanted_WANTED_SERVING {
		return false
	}
	if !node.Observes(n) {
		return true
	}
	p := slice.Find(top.GetPools(), (*v1.Pool).GetName, a.GetPool())
	return p != nil && !a.GetStandIn() && slices.Contains(p.GetServices(), a.GetService()) && Selects(p)(n)
}

// AskedGroupings returns the safest grouping that the pools of a topology name for each store.
func AskedGroupings(top *v1.Topology, nodes []*v1.Node) map[string]v1.Grouping {
	asked := map[string]v1.Grouping{}
	for _, p := range top.GetPools() {
		if p.GetUsers() == v1.Grouping_GROUPING_UNSPECIFIED {
			continue
		}
		for _, n := range NodesOfPool(p, nodes) {
			for _, service := range p.GetServices() {
				if c := node.Claim(n, service); health.IsDovecot(n, c) {
					asked[c.GetStorage()] = max(asked[c.GetStorage()], p.GetUsers())
				}
			}
		}
	}
	return asked
}

// NodesOfPool returns the nodes that serve a pool. While it has none, it returns those that it could have.
func NodesOfPool(p *v1.Pool, nodes []*v1.Node) []*v1.Node {
	serving := slice.Filter(nodes, func(n *v1.Node) bool {
		return slice.Find(n.GetAssignments(), (*v1.Assignment).GetPool, p.GetName()) != nil
	})
	if len(serving) > 0 {
		return serving
	}
	return slice.Filter(nodes, Selects(p))
}
