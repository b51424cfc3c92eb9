package traffic

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// poolStores has the stores from which each pool serves one service, in the order of the nodes.
type poolStores map[string][]health.Group

func (p poolStores) with(pool string, g health.Group) poolStores {
	if p == nil {
		p = poolStores{}
	}
	if g.Node != "" || !slices.Contains(p[pool], g) {
		p[pool] = append(p[pool], g)
	}
	return p
}

// storesOfPools returns the stores of each service that is assigned or in a pool.
func (r *Rule) storesOfPools() map[string]poolStores {
	stores, poolOfDrained := make(map[string]poolStores), drainedPools(r.Cluster)
	for _, p := range r.Topology.GetPools() {
		for _, service := range p.GetServices() {
			stores[service] = poolStores{}
		}
	}
	for _, n := range r.Nodes {
		for _, claim := range n.GetClaims().GetServices() {
			service := claim.GetName()
			if node.Unplaced(n, service) {
				continue
			}
			if a := node.Assignment(n, service); a != nil {
				stores[service] = stores[service].with(a.GetPool(), r.backendOf(n, service))
			} else if pool := poolOfDrained(n, service); pool != nil {
				stores[service] = stores[service].with(pool.GetName(), r.backendOf(n, service))
			}
		}
	}
	r.addFormerStores(stores)
	r.sortStores(stores)
	return stores
}

// sortStores orders the stores of each pool by the first node that can serve them, assigned or not.
// Balancers give ports in this order, so a drain must not change it.
func (r *Rule) sortStores(stores map[string]poolStores) {
	first := make(map[health.Group]int)
	for i, n := range slices.Backward(r.Nodes) {
		for _, claim := range n.GetClaims().GetServices() {
			first[r.backendOf(n, claim.GetName())] = i
		}
	}
	for _, pools := range stores {
		for _, groups := range pools {
			slices.SortStableFunc(groups, func(a, b health.Group) int { return cmp.Compare(first[a], first[b]) })
		}
	}
}

// addFormerStores adds the stores that no node serves now, so that the other backends keep
// their names. Such a store counts until its pool ends, or gets a node with another shared store.
func (r *Rule) addFormerStores(stores map[string]poolStores) {
	for _, place := range slices.Backward(r.Former) {
		if place.GetStore() == "" {
			continue
		}
		g, p := health.GroupAt(place.GetNode(), place.GetService(), place.GetStore()), stores[place.GetService()]
		has := slices.ContainsFunc(r.Topology.GetPools(), func(pool *v1.Pool) bool {
			return pool.GetName() == place.GetPool() && slices.Contains(pool.GetServices(), g.Service)
		})
		if now := p[place.GetPool()]; has && len(p) > 0 && (len(now) == 0 || g.Node != "" && now[0].Node != "" && !slices.Contains(now, g)) {
			p.with(place.GetPool(), g)
		}
	}
}

type namedGroup struct {
	name, pool string
	aliases    []string
	health.Group
}

// names returns the backends of a service.
func (p poolStores) names(service string, t *v1.Topology, servers map[health.Group][]*v1.Node) (all []namedGroup) {
	place := func(pool string) uint { // a pool that the topology does not have comes last
		return uint(slices.IndexFunc(t.GetPools(), func(p *v1.Pool) bool { return p.GetName() == pool }))
	}
	pools := slices.SortedFunc(maps.Keys(p), func(a, b string) int { return cmp.Or(cmp.Compare(place(a), place(b)), cmp.Compare(a, b)) })
	named, taken := make(map[health.Group]bool), make(map[string]bool)
	for _, pool := range pools {
		for _, g := range p[pool] {
			name := pool
			if pool == "" || len(p[pool]) > 1 {
				if name = cmp.Or(g.Node, g.Store, "default"); named[g] {
					continue
				}
			}
			for taken[name] { // a pool, a store and a node can have the same name
				name += "-2"
			}
			named[g], taken[name] = true, true
			all = append(all, namedGroup{name: service + "-" + name, pool: pool, Group: g})
		}
	}
	if len(all) == 0 { // nothing is assigned yet
		for g := range servers {
			if g.Service == service {
				all, named[g] = append(all, namedGroup{Group: g}), true
			}
		}
		if len(all) > 1 {
			return nil
		}
	}
	if len(named) == 1 {
		return []namedGroup{{name: service, Group: all[0].Group, aliases: p.laterNames(all, t, servers)}}
	}
	return all
}

// laterNames returns the names that the only store of a service will have when an empty pool starts
// on another store. Ports and clients may use them already.
func (p poolStores) laterNames(only []namedGroup, t *v1.Topology, servers map[health.Group][]*v1.Node) []string {
	for _, pool := range t.GetPools() {
		if len(p) == 0 || len(p[pool.GetName()]) > 0 || !slices.Contains(pool.GetServices(), only[0].Service) {
			continue
		}
		selects := eligible.Selects(pool)
		for g, nodes := range servers {
			if g.Service == only[0].Service && g != only[0].Group && slices.ContainsFunc(nodes, selects) {
				return slice.Map(only, func(b namedGroup) string { return b.name })
			}
		}
	}
	return nil
}

// withAliases returns the backends of a service that have nodes. The shorter names lead to the main
// backend of each pool, and SERVICE to that of the first pool. So no name ends when a store appears.
func (r *Rule) withAliases(named []namedGroup, nodes map[health.Group][]*v1.Node) []namedGroup {
	named = slices.DeleteFunc(named, func(b namedGroup) bool { return len(nodes[b.Group]) == 0 })
	oldest := func(b namedGroup) time.Time {
		return slices.MinFunc(nodes[b.Group], func(x, y *v1.Node) int {
			return x.GetRegisterTime().AsTime().Compare(y.GetRegisterTime().AsTime())
		}).GetRegisterTime().AsTime()
	}
	// The main backend of a pool has the store that joined first, so a name stays with its mailboxes while
	// nodes come and go. Before schema 6 and in an offline plan, the stores have no order.
	rank := func(b namedGroup) uint { return uint(slices.Index(r.StoreOrder, node.StoreKey(b.Node, b.Store))) }
	compare := func(a, b namedGroup) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), len(nodes[b.Group])-len(nodes[a.Group]), oldest(a).Compare(oldest(b)))
	}
	mains := make(map[string]*namedGroup)
	for i, b := range named {
		if best := mains[b.pool]; best == nil || compare(b, *best) < 0 {
			mains[b.pool] = &named[i]
		}
	}
	for pool, b := range mains {
		if pool == named[0].pool && b.name != b.Service {
			b.aliases = append(b.aliases, b.Service)
		}
		if name := b.Service + "-" + pool; len(mains) > 1 && pool != "" && b.name != name {
			b.aliases = append(b.aliases, name)
		}
	}
	return named
}
