package placement

import (
	"slices"

	"roster/internal/health"
)

// A stand-in takes nothing away, so it does not wait for down_after while clients suffer. This file finds the
// services that count as lost early.

// assignedPeers has the nodes that are assigned one service on one store.
type assignedPeers struct {
	// failed has those that may have failed, and are not lost yet. unsteady has those that keep failing.
	failed, unsteady []int
	all, working     int
	lacksRoom        bool
}

// isShort reports whether the working nodes are probably too few for their load.
func (p *assignedPeers) isShort() bool { return p.lacksRoom || p.working < len(p.failed) }

// markEarlyLosses sets lostEarly and inOutage.
func (c *cluster) markEarlyLosses(nodes []nodeFacts) {
	for s, service := range c.services {
		for _, peers := range countAssigned(nodes, s, service.GetName()) {
			// Only one node counts as lost early, since the store itself may be down.
			if len(peers.failed) > 0 && peers.isShort() {
				nodes[peers.failed[0]].services[s].lostEarly = true
			}
			for _, i := range peers.failed {
				nodes[i].services[s].inOutage = peers.working == 0
			}
			// Each failure of an unsteady node may be shorter than down_after. A fault of all peers moves nothing.
			if len(peers.unsteady) < peers.all || peers.all == 1 {
				for _, i := range peers.unsteady {
					nodes[i].services[s].lostEarly = true
				}
			}
		}
	}
}

// countAssigned returns the counts for each store of a service. It returns nil if no node has a new fault.
func countAssigned(nodes []nodeFacts, s int, name string) map[health.Group]*assignedPeers {
	hasFailed := func(n *nodeFacts) bool { return !n.hasLost(s) && health.MayHaveFailed(n.Node, name) }
	hasFault := func(n nodeFacts) bool {
		return n.services[s].assigned == serving && (hasFailed(&n) || health.IsUnsteady(n.Node, name))
	}
	if !slices.ContainsFunc(nodes, hasFault) {
		return nil
	}
	groups := map[health.Group]*assignedPeers{}
	for i := range nodes {
		n := &nodes[i]
		if n.services[s].assigned != serving {
			continue
		}
		group := health.GroupOf(n.Node, name)
		if groups[group] == nil {
			groups[group] = new(assignedPeers)
		}
		peers := groups[group]
		peers.all++
		peers.lacksRoom = peers.lacksRoom || health.ReportsNoRoom(n.Node, name)
		switch {
		case hasFailed(n):
			peers.failed = append(peers.failed, i)
		case n.host.Ready[s] && !n.GetMissedHeartbeats():
			peers.working++
		}
		if health.IsUnsteady(n.Node, name) {
			peers.unsteady = append(peers.unsteady, i)
		}
	}
	return groups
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
