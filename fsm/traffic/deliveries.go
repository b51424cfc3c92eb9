package traffic

import (
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// dividedServices returns the services whose MTAs deliver into several shared stores, each on its own host.
// With one store, an MTA that passes mail on can take the same clients as one that delivers.
func dividedServices(nodes []*v1.Node) map[string]bool {
	first, divided := map[string]string{}, map[string]bool{}
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			service, store := c.GetName(), c.GetDeliversTo()
			switch {
			case !isShared(store) || node.Unplaced(n, service):
			case first[service] == "":
				first[service] = store
			case first[service] != store:
				divided[service] = true
			}
		}
	}
	return divided
}

// backendOf returns the group whose backend has a service of a node. A backend never mixes stores.
func (r *Rule) backendOf(n *v1.Node, service string) health.Group {
	if r.ignoresKeptDeliveries && isKeptMTA(n, service) {
		return health.Group{Service: service}
	}
	g := health.GroupOf(n, service)
	if store := node.Claim(n, service).GetDeliversTo(); r.divided[service] && isShared(store) {
		g.Store = store
	}
	return g
}
