package traffic

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/location"
	v1 "roster/proto/roster/v1"
)

// poolStores has the stores from which each pool serves one service, in the order of the nodes.
type poolStores map[string][]group

func (p poolStores) with(pool string, g group) poolStores {
	if p == nil {
		p = poolStores{}
	}
	if g.node != "" || !slices.Contains(p[pool], g) {
		p[pool] = append(p[pool], g)
	}
	return p
}

type namedGroup struct {
	name, pool string
	group
}

// names returns the backends of a service.
func (p poolStores) names(service string, t *v1.Topology, servers map[group][]Server) (all []namedGroup) {
	place := func(pool string) uint { // a pool that the topology does not have comes last
		return uint(slices.IndexFunc(t.GetPools(), func(p *v1.Pool) bool { return p.GetName() == pool }))
	}
	pools := slices.SortedFunc(maps.Keys(p), func(a, b string) int { return cmp.Or(cmp.Compare(place(a), place(b)), cmp.Compare(a, b)) })
	named, taken := make(map[group]bool), make(map[string]bool)
	for _, pool := range pools {
		for _, g := range p[pool] {
			name := pool
			if pool == "" || len(p[pool]) > 1 {
				if name = cmp.Or(g.node, g.store, "default"); named[g] {
					continue
				}
			}
			for taken[name] { // a pool, a store and a node can have the same name
				name += "-2"
			}
			named[g], taken[name] = true, true
			all = append(all, namedGroup{service + "-" + name, pool, g})
		}
	}
	if len(all) == 0 { // nothing is assigned yet
		for g := range servers {
			if g.service == service {
				all, named[g] = append(all, namedGroup{group: g}), true
			}
		}
		if len(all) > 1 {
			return nil
		}
	}
	if len(named) == 1 {
		return []namedGroup{{name: service, group: all[0].group}}
	}
	return all
}

// mainOf returns the index of the main backend among those of one service.
func mainOf(named []namedGroup, servers map[group][]Server) (main int) {
	byAge := func(a, b Server) int { return a.registered.Compare(b.registered) }
	for i, b := range named {
		own, best := servers[b.group], servers[named[main].group]
		if i > 0 && b.pool == named[0].pool && cmp.Or(cmp.Compare(len(best), len(own)), byAge(slices.MinFunc(own, byAge), slices.MinFunc(best, byAge))) < 0 {
			main = i
		}
	}
	return main
}

func drained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// drainedPools returns a function that finds the pool to which a drained node will bring a service
// back, or nil. Its store still counts there. Otherwise a drain of the last node with one store
// would rename the backends of the others, and give its clients to them.
func drainedPools(c Cluster) func(n *v1.Node, service string) *v1.Pool {
	type poolService struct{ pool, service string }
	served := make(map[poolService]bool)
	if slices.ContainsFunc(c.Nodes, drained) {
		for _, n := range c.Nodes {
			for _, a := range n.GetAssignments() {
				served[poolService{a.GetPool(), a.GetService()}] = true
			}
		}
	}
	return func(n *v1.Node, service string) *v1.Pool {
		if !drained(n) {
			return nil
		}
		for _, p := range c.Topology.GetPools() {
			listed := slices.Contains(p.GetNodes(), n.GetId())
			selects := (listed || len(p.GetNodes()) == 0) && !slices.Contains(p.GetExclude(), n.GetId()) && location.Matches(n, p.GetWhere())
			if selects && slices.Contains(p.GetServices(), service) && (listed || p.GetAll() || !served[poolService{p.GetName(), service}]) {
				return p
			}
		}
		return nil
	}
}
