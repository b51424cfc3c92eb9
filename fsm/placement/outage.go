package placement

import "roster/internal/health"

// markOutages finds the stores without a working node. All their clients fail, and a stand-in takes nothing
// away, so it does not wait for down_after. Only one node of such a store counts as lost early, since the store
// itself may be down.
func (c *cluster) markOutages(nodes []nodeFacts) {
	for s, service := range c.services {
		name := service.GetName()
		failed := map[health.Group][]int{}
		for i := range nodes {
			if n := &nodes[i]; n.services[s].assigned == serving && !n.hasLost(s) && health.MayHaveFailed(n.Node, name) {
				group := health.GroupOf(n.Node, name)
				failed[group] = append(failed[group], i)
			}
		}
		for i := 0; i < len(nodes) && len(failed) > 0; i++ {
			if n := &nodes[i]; n.host.Ready[s] && !n.GetMissedHeartbeats() {
				delete(failed, health.GroupOf(n.Node, name))
			}
		}
		for _, all := range failed {
			nodes[all[0]].services[s].lostEarly = true
			for _, i := range all {
				nodes[i].services[s].inOutage = true
			}
		}
	}
}

// hasLostEarly reports whether a service counts as lost on a node before down_after.
func (c *cluster) hasLostEarly(service int) bool {
	for i := range c.nodes {
		if c.nodes[i].services[service].lostEarly {
			return true
		}
	}
	return false
}
