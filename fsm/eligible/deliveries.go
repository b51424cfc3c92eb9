package eligible

import (
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// findDeliveries records, for each pool and service, into which stores its nodes deliver on their own hosts.
// "" stands for a node that passes all mail on. It records nothing unless some MTA delivers on its host.
func (r *Rules) findDeliveries(nodes []*v1.Node) {
	delivers := func(c *v1.ServiceClaim) bool { return c.GetDeliversTo() != "" }
	r.hasDeliveries = slices.ContainsFunc(nodes, func(n *v1.Node) bool { return slices.ContainsFunc(n.GetClaims().GetServices(), delivers) })
	if !r.hasDeliveries {
		return
	}
	for _, p := range r.Pools {
		p.deliveries = map[string][]string{}
		for _, n := range slice.Filter(nodes, Selects(p.Pool)) {
			for _, a := range n.GetAssignments() {
				known, store := p.deliveries[a.GetService()], node.Claim(n, a.GetService()).GetDeliversTo()
				if a.GetPool() == p.GetName() && !slices.Contains(known, store) {
					p.deliveries[a.GetService()] = append(known, store)
				}
			}
		}
	}
}

// deliversElsewhere reports whether a node would begin a service, and put its mail into other mailboxes than
// the nodes that have it now.
func deliversElsewhere(_ *Rules, a Ask, s *Service) bool {
	own := node.Claim(a.Node.Node, s.GetName()).GetDeliversTo()
	if own == "" || node.Assignment(a.Node.Node, s.GetName()) != nil {
		return false
	}
	var stores []string
	for _, p := range s.pools {
		if a.Pool == nil || a.Pool == p {
			stores = append(stores, p.deliveries[s.GetName()]...)
		}
	}
	if own != node.Local {
		stores = slice.Filter(stores, func(store string) bool { return store != "" }) // a relay may lead to the same store
	}
	return len(stores) > 0 && !slices.Contains(stores, own)
}
