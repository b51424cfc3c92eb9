package placement

import (
	"maps"
	"slices"

	"roster/internal/health"
	"roster/internal/node"
)

// storeCount counts the nodes from which pools have served a service on one store.
type storeCount struct{ ready, sick int }

// floorsOfPeers returns the floors without which clients would fail beside healthy nodes. Each shared store
// needs one node, since the nodes of other stores do not help its users. And sick members get clients until
// as many peers are ready, so these are needed too. While none is ready, the store itself may be down, and
// Roster tries one node at a time.
func (c *cluster) floorsOfPeers(s int) (floors []floorCount) {
	counts := c.countByStore(s)
	for _, store := range slices.Sorted(maps.Keys(counts)) {
		x := floorCount{ofPeers: true, store: store, least: 1}
		if count := counts[store]; count.ready > 0 {
			x.least = max(1, count.sick)
		}
		if store != "" {
			x.name = "store=" + store
		} else if x.least == 1 {
			continue // the floor over all nodes does that
		}
		floors = append(floors, x)
	}
	return floors
}

func (c *cluster) countByStore(s int) map[string]storeCount {
	counts, name := map[string]storeCount{}, c.services[s].GetName()
	for i := range c.nodes {
		n := &c.nodes[i]
		k := int(n.services[s].pool)
		if k == noPool || !node.WasReady(n.Node, name) || !c.reaches(i, k, s) {
			continue
		}
		store := node.Store(n.Node, name)
		if store == node.Local {
			continue
		}
		if !c.services[s].HasStores() {
			store = ""
		}
		count := counts[store]
		if n.host.Ready[s] {
			count.ready++
		} else if n.services[s].asMember == serving && n.hasLost(s) && health.CountsAgainstHalf(n.Node, name) {
			count.sick++
		}
		counts[store] = count
	}
	return counts
}
