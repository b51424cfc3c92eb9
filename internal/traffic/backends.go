package traffic

import (
	"cmp"
	"maps"
	"slices"
	"time"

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
	// Leaves reports whether a rollout drains a service on a node later. It may be nil.
	Leaves func(node, service string) bool
}

// Backend has the nodes that can take each other's clients: those with one service and store.
type Backend struct {
	// Name is the service. If the service has several stores, it is SERVICE-POOL. If the pool
	// has several stores too, it is SERVICE-STORE, or SERVICE-NODE for local mailboxes.
	Name           string
	Service, Store string
	// Main is true for one backend of each service. With several stores, it is that of the first
	// pool. If that has several too, it is the one with the most nodes, then with the oldest node.
	Main bool
	// Servers has every node that can serve it, also those that are not assigned now.
	Servers []Server
}

// SameStore reports whether two backends have the same mailboxes.
func (b Backend) SameStore(other Backend) bool {
	return b.Store == other.Store && (b.Store != record.Local || b.Servers[0].Node == other.Servers[0].Node)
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

	registered time.Time
}

// Backends returns the backends of all services that are assigned or in a pool. They are sorted
// by service, then by the order of the pools.
func Backends(c Cluster) (all []Backend) {
	counts, servers := Count(c.Nodes), make(map[group][]Server)
	if c.Leaves != nil {
		counts = counts.WithLeaving(c.Nodes, c.Leaves)
	}
	stores, poolOfDrained := make(map[string]poolStores), drainedPools(c)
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
				registered: n.GetRegisterTime().AsTime(),
			}
			if a.GetWanted() == v1.Wanted_WANTED_SERVING {
				s.Silent = !record.Live(n)
				sick := !s.Silent && record.Fails(record.Report(n, g.service))
				s.Clients = s.Ready || sick && (c.SafeMode || !counts.refuses(n, g.service, c.Freezes)) || s.Silent && c.SafeMode
			}
			servers[g] = append(servers[g], s)
			if a != nil {
				stores[g.service] = stores[g.service].with(a.GetPool(), g)
			} else if pool := poolOfDrained(n, g.service); pool != nil {
				stores[g.service] = stores[g.service].with(pool.GetName(), g)
			}
		}
	}
	for _, service := range slices.Sorted(maps.Keys(stores)) {
		named := stores[service].names(service, c.Topology, servers)
		main := mainOf(named, servers)
		for i, b := range named {
			all = append(all, Backend{Name: b.name, Service: service, Store: b.store, Main: i == main, Servers: servers[b.group]})
		}
	}
	return all
}
