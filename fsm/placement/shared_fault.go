package placement

import (
	"roster/internal/health"
	"roster/internal/node"
)

// keepSlotsInSharedFaults lets no failed check cost a slot while the peers may have the same fault. Other
// nodes would not be better, and the slots would move just when the store returns.
func (c *cluster) keepSlotsInSharedFaults(nodes []nodeFacts) {
	for s, service := range c.services {
		var peers map[health.Group]peerCount // counted at the first use
		for i := range nodes {
			n := &nodes[i]
			if !n.services[s].expired || n.down || !health.Runs(node.Report(n.Node, service.GetName())) {
				continue
			}
			if peers == nil {
				peers = c.countPeers(nodes, s)
			}
			count := peers[health.GroupOf(n.Node, service.GetName())]
			n.services[s].expired = count.live == 1 || count.proven > 0
		}
	}
}

// peerCount counts the nodes of a group that are not down, and those of them for which isProven holds.
type peerCount struct{ live, proven int }

func (c *cluster) countPeers(nodes []nodeFacts, s int) map[health.Group]peerCount {
	counts := map[health.Group]peerCount{}
	for i := range nodes {
		n := &nodes[i]
		if n.down || n.services[s].assigned != serving {
			continue
		}
		group := health.GroupOf(n.Node, c.services[s].GetName())
		count := counts[group]
		count.live++
		if c.isProven(n, s) {
			count.proven++
		}
		counts[group] = count
	}
	return counts
}

// isProven reports whether a service has been ready on a node for return_after.
func (c *cluster) isProven(n *nodeFacts, s int) bool {
	_, recently := health.ReadyRecently(n.Node, c.services[s].GetName(), c.top.GetPolicy(), c.now)
	return n.host.Ready[s] && !recently
}
