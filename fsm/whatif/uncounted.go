package whatif

import (
	"cmp"
	"maps"

	"roster/fsm/floor"
	"roster/internal/health"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// uncounted has, by service, the ids of the ready nodes that a count leaves out.
type uncounted map[string]map[string]bool

// nodesOfServers returns the nodes that are ready for some shared servers.
func nodesOfServers(servers floor.Shared) uncounted {
	u := uncounted{}
	for _, server := range servers {
		for _, n := range server.Ready() {
			u.add(n, server.Service)
		}
	}
	return u
}

func (u uncounted) add(n *v1.Node, service string) {
	if u[service] == nil {
		u[service] = map[string]bool{}
	}
	u[service][n.GetId()] = true
}

// countOthers is like floor.CountServers.
func (u uncounted) countOthers(nodes []*v1.Node, floors map[string]*storev1.FloorInForce) map[string]uint32 {
	counts := floor.CountServers(nodes, floors)
	for service, ids := range u {
		others := floor.CountServers(without(nodes, ids), floors)
		counts[service] = others[service]
		for key, f := range floors {
			if cmp.Or(f.GetService(), key) == service {
				counts[key] = others[key]
			}
		}
	}
	return counts
}

// servedByOthers is like served.
func (u uncounted) servedByOthers(nodes []*v1.Node) map[health.Group]int {
	all := served(nodes)
	for service, ids := range u {
		for _, n := range nodes {
			if ids[n.GetId()] {
				all[health.GroupOf(n, service)]--
			}
		}
	}
	maps.DeleteFunc(all, func(_ health.Group, count int) bool { return count <= 0 })
	return all
}
