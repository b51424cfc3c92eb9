package whatif

import (
	"slices"

	"roster/fsm/floor"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// reliable counts the nodes that make up for a loss: those that are ready, and as good as the best of
// their peers was before the loss.
type reliable struct {
	peers  health.Peers
	floors map[string]*storev1.FloorInForce
	keys   []string
	// all is true if every service of every live node is good, so that no node need be looked at.
	all bool
	// stopped has the shared servers that count on no node.
	stopped floor.Shared
	// lostStores has the stores whose services count on no node.
	lostStores sharedStores
}

func (c *Cluster) reliable() reliable {
	isWorse := func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return health.Of(n, c.GetName()).Grade != health.Good })
	}
	allGood := !slices.ContainsFunc(slice.Filter(c.Nodes, node.Live), isWorse)
	return reliable{peers: health.Count(c.Nodes), floors: c.Floors, keys: c.floorKeys(), all: allGood}
}

// ReadyNodes returns the nodes that are ready for a service, as [Cluster.Survive] counts them before a loss.
func (c *Cluster) ReadyNodes(service string) []*v1.Node {
	r := c.reliable()
	return slice.Filter(c.Nodes, func(n *v1.Node) bool {
		return node.CountsForFloor(n, service) && (r.all || r.includes(n, service))
	})
}

// without returns, by service, the ready nodes that do not count.
func (r reliable) without(nodes []*v1.Node) uncounted {
	out := nodesOfServers(r.stopped)
	if r.all && len(r.lostStores) == 0 {
		return out
	}
	for n, a := range health.Assigned(nodes) {
		counts := r.includes(n, a.GetService()) && !r.lostStores.has(node.Store(n, a.GetService()))
		if node.CountsForFloor(n, a.GetService()) && !counts {
			out.add(n, a.GetService())
		}
	}
	return out
}

// includes reports whether a service counts on a node once it is ready there. If no peer is ready, nothing
// shows that an impaired one would work.
func (r reliable) includes(n *v1.Node, service string) bool {
	if !r.peers.AnyReady(n, service) {
		return health.Of(n, service).Outlook < health.Impaired
	}
	return r.peers.Reliable(n, service)
}

// counts is like readyCounts.
func (r reliable) counts(nodes []*v1.Node) []uint32 {
	counts := r.without(nodes).countOthers(nodes, r.floors)
	return slice.Map(r.keys, func(key string) uint32 { return counts[key] })
}

// served is like the function served.
func (r reliable) served(nodes []*v1.Node) map[health.Group]int {
	return r.without(nodes).servedByOthers(nodes)
}

// unserved returns the mailboxes that nodes served before and serve no longer, although their store is left.
func (r reliable) unserved(before map[health.Group]int, after []*v1.Node) []health.Group {
	return slices.DeleteFunc(missing(before, r.served(after)), func(m health.Group) bool { return r.lostStores.has(m.Store) })
}

// required returns how many such nodes each floor needs after a loss. Where worse nodes fill a part of
// a floor now, that part is left out. Otherwise even the loss of an idle node would be fatal.
func (r reliable) required(nodes []*v1.Node) []uint32 {
	ready, good := readyCounts(nodes, r.floors, r.keys), r.counts(nodes)
	required := make([]uint32, len(r.keys))
	for i, key := range r.keys {
		least := r.floors[key].GetFloor()
		required[i] = least - (min(least, ready[i]) - min(least, good[i]))
	}
	return required
}

// leftOut says why some nodes do not count.
func (r reliable) leftOut(nodes []*v1.Node, service string) (all []*v1.Reason) {
	ids := r.without(nodes)[service]
	for _, n := range nodes {
		if ids[n.GetId()] && len(all) < maxDoubts {
			all = append(all, health.Why(n, service))
		}
	}
	return all
}
