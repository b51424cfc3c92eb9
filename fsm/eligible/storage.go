package eligible

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// checkStorage checks whether a node's storage allows it to serve a service for a pool.
// It returns Yes, OtherStore or DataElsewhere. A pool serves each service from one store.
// Mailboxes on local disks can only be served by the nodes that have them.
func (s *Service) checkStorage(n *v1.Node, p *Pool) Code {
	has, wants := node.Store(n, s.GetName()), p.stores[s.Number]
	switch {
	case has != "" && wants != "" && has != wants:
		return OtherStore
	case !p.Bound(s), node.Relays(n, s.GetName()):
		return Yes
	case health.HasMailboxes(n, s.GetName()), node.Assignment(n, s.GetName()) != nil:
		return Yes // the node has the mailboxes, or already has the service assigned
	}
	return DataElsewhere
}

// Bound reports whether the pool may serve s only from nodes that have the mailboxes of s
// on their own disks. Until some node has such mailboxes, s may start on any node.
func (p *Pool) Bound(s *Service) bool {
	wants := p.stores[s.Number]
	return len(s.MailboxNodes) > 0 && (wants == node.Local || wants == "")
}

// storage applies checkStorage to the pool in the question. For a stand-in, which has no
// pool, it returns the best result among all pools with the service.
func (a Ask) storage(s *Service) Code {
	if a.Pool != nil {
		return s.checkStorage(a.Node.Node, a.Pool)
	}
	best := OtherStore
	for _, p := range s.pools {
		best = min(best, s.checkStorage(a.Node.Node, p))
	}
	return best
}

// Reaches reports whether the node can access the mailboxes of service s in pool p.
func (n *Node) Reaches(p *Pool, s *Service) bool {
	return len(s.stores) == 0 || s.checkStorage(n.Node, p) == Yes
}

// HasStores reports whether the mailboxes of the service are in more than one store.
func (s *Service) HasStores() bool { return len(s.stores) > 1 }

// stores lists the stores from which the pool in the question serves a service. For a
// stand-in it lists the stores of all pools with the service.
func (a Ask) stores(s *Service) []string {
	var stores []string
	for _, p := range s.pools {
		if a.Pool == nil || a.Pool == p {
			stores = append(stores, p.stores[s.Number])
		}
	}
	slices.Sort(stores)
	return slices.Compact(stores)
}

// findMailboxes records in which stores nodes have the mailboxes of each service. It
// includes nodes that are down, since their mailboxes still exist.
func (r *Rules) findMailboxes(nodes []*v1.Node) {
	in := func(s *Service, store string) {
		if store != "" && !slices.Contains(s.stores, store) {
			s.stores = append(s.stores, store)
		}
	}
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			if c.GetStorage() == "" {
				continue
			}
			if s, named := r.Numbers[c.GetName()]; named {
				in(r.Services[s], c.GetStorage())
			}
		}
		for _, name := range n.GetLocalData() {
			if s, named := r.Numbers[name]; named && health.HasMailboxes(n, name) {
				in(r.Services[s], node.Local)
				r.Services[s].MailboxNodes = append(r.Services[s].MailboxNodes, n.GetId())
			}
		}
	}
}
