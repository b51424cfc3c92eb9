package traffic

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// Cluster is the state from which backends are computed.
type Cluster struct {
	// Nodes are sorted by id.
	Nodes []*v1.Node
	// Topology is the one in force, with its defaults. It may be nil.
	Topology *v1.Topology
	SafeMode bool
	Freezes  []*v1.Freeze
}

// Backend has the nodes that can take each other's clients: those with one service and store.
type Backend struct {
	// Name is the service. If the service has several stores, it is SERVICE-POOL. If the pool
	// has several stores too, it is SERVICE-STORE, or SERVICE-NODE for local mailboxes.
	Name           string
	Service, Store string
	// Servers has every node that can serve it, also those that are not assigned now.
	Servers []Server
}

// Server is one service on one node.
type Server struct {
	Node, Region, Daemon string
	Endpoints            []*v1.Endpoint
	// Balancer is the address of the agent's port for load balancers, as its config has it.
	Balancer string
	// Assigned is true while the service serves or drains there.
	Assigned bool
	// Ready is true if it counts for floors.
	Ready bool
	// Clients is true if it gets new clients. It is ready, or it is sick and not
	// refused, or its node is down in safe mode.
	Clients bool
	// Silent is true if it should serve and its node is down. It may still answer.
	Silent bool
	// Weight is its share of new clients, from 1 to 100.
	Weight uint32
}

// Backends returns the backends of all services that are assigned or in a pool. They are sorted
// by service, then by the order of the pools.
func Backends(c Cluster) (all []Backend) {
	counts, servers := Count(c.Nodes), make(map[group][]Server)
	stores := make(map[string]poolStores)
	for _, p := range c.Topology.GetPools() {
		for _, service := range p.GetServices() {
			stores[service] = poolStores{}
		}
	}
	for _, n := range c.Nodes {
		weights := counts.Weights(n)
		for _, claim := range n.GetClaims().GetServices() {
			g, a := groupOf(n, claim.GetName()), record.Assignment(n, claim.GetName())
			s := Server{
				Node: n.GetId(), Region: n.GetRegion(), Daemon: claim.GetDaemon(),
				Endpoints: claim.GetEndpoints(), Balancer: n.GetClaims().GetBalancerAddress(),
				Assigned: a != nil, Ready: record.Ready(n, g.service), Weight: cmp.Or(weights[g.service], 100),
			}
			if a.GetWanted() == v1.Wanted_WANTED_SERVING {
				s.Silent = !record.Live(n)
				sick := !s.Silent && record.Fails(record.Report(n, g.service))
				s.Clients = s.Ready || sick && (c.SafeMode || !counts.refuses(n, g.service, c.Freezes)) || s.Silent && c.SafeMode
			}
			servers[g] = append(servers[g], s)
			if a != nil {
				stores[g.service] = stores[g.service].with(a.GetPool(), g)
			}
		}
	}
	for _, service := range slices.Sorted(maps.Keys(stores)) {
		for _, b := range stores[service].names(service, c.Topology, servers) {
			all = append(all, Backend{Name: b.name, Service: service, Store: b.store, Servers: servers[b.group]})
		}
	}
	return all
}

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
	name string
	group
}

// names returns the backends of a service.
func (p poolStores) names(service string, t *v1.Topology, servers map[group][]Server) (all []namedGroup) {
	place := func(pool string) uint { // a pool that the topology does not have comes last
		return uint(slices.IndexFunc(t.GetPools(), func(p *v1.Pool) bool { return p.GetName() == pool })) //nolint:gosec // -1 becomes the largest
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
			all = append(all, namedGroup{service + "-" + name, g})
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
		return []namedGroup{{service, all[0].group}}
	}
	return all
}
