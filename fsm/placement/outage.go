package placement

import "roster/internal/health"

// markOutages lets a service count as lost before down_after, if its store has no other working node. All its
// clients fail meanwhile, and a stand-in takes nothing away. It marks one node of each store, since the store
// itself may be down.
func (c *cluster) markOutages(nodes []nodeFacts) {
	for s, service := range c.services {
		name := service.GetName()
		failed := map[health.Group]int{} // the first node of each store that may have failed
		for i := range nodes {
			if n := &nodes[i]; n.services[s].assigned == serving && !n.hasLost(s) && health.MayHaveFailed(n.Node, name) {
				if _, has := failed[health.GroupOf(n.Node, name)]; !has {
					failed[health.GroupOf(n.Node, name)] = i
				}
			}
		}
		for i := 0; i < len(nodes) && len(failed) > 0; i++ {
			if n := &nodes[i]; n.host.Ready[s] && !n.GetMissedHeartbeats() {
				delete(failed, health.GroupOf(n.Node, name))
			}
		}
		for _, i := range failed {
			nodes[i].services[s].inOutage = true
		}
	}
}
