package traffic

import (
	"slices"

	"roster/fsm/eligible"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

type poolService struct{ pool, service string }

func drained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// drainedPools returns a function that finds the pool to which a drained node will bring a service
// back, or nil. Its store still counts there. Otherwise a drain of the last node with one store
// would rename the backends of the others, and give its clients to them. A cluster with schema 2
// has no former places for that.
func drainedPools(c Cluster) func(n *v1.Node, service string) *v1.Pool {
	served := make(map[poolService]bool)
	var usual usualStores
	var selects []func(*v1.Node) bool
	if slices.ContainsFunc(c.Nodes, drained) {
		usual = usualStoresOf(c)
		for _, p := range c.Topology.GetPools() {
			selects = append(selects, eligible.Selects(p))
		}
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
		for i, p := range c.Topology.GetPools() {
			if !selects[i](n) || !slices.Contains(p.GetServices(), service) {
				continue
			}
			key := poolService{p.GetName(), service}
			hasRoom := len(p.GetNodes()) > 0 || p.GetAll() || !served[key]
			if hasRoom && usual.admit(key, node.Store(n, service)) {
				return p
			}
		}
		return nil
	}
}

// usualStores has the shared stores from which each pool serves a service, or has served it.
type usualStores map[poolService][]string

func isShared(store string) bool { return store != "" && store != node.Local }

func usualStoresOf(c Cluster) usualStores {
	usual := usualStores{}
	add := func(key poolService, store string) {
		if isShared(store) && !slices.Contains(usual[key], store) {
			usual[key] = append(usual[key], store)
		}
	}
	for _, n := range c.Nodes {
		for _, a := range n.GetAssignments() {
			add(poolService{a.GetPool(), a.GetService()}, node.Store(n, a.GetService()))
		}
	}
	for _, place := range c.Former {
		add(poolService{place.GetPool(), place.GetService()}, place.GetStore())
	}
	return usual
}

// admit reports whether a pool may have had a node with a store. Any other node was idle before its
// drain, and its store must get no name or port through that drain.
func (u usualStores) admit(key poolService, store string) bool {
	return len(u[key]) == 0 || !isShared(store) || slices.Contains(u[key], store)
}
