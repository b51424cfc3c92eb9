package whatif

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/record"
	"roster/internal/health"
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
}

func (c *Cluster) reliable() reliable {
	isWorse := func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return health.Of(n, c.GetName()).Grade != health.Good })
	}
	return reliable{health.Count(c.Nodes), c.Floors, c.floorKeys(), !slices.ContainsFunc(slice.Filter(c.Nodes, record.Live), isWorse)}
}

// without returns, by service, the ready nodes that do not count.
func (r reliable) without(nodes []*v1.Node) map[string]map[string]bool {
	if r.all {
		return nil
	}
	worse := map[string]map[string]bool{}
	for n, a := range health.Assigned(nodes) {
		service := a.GetService()
		if !record.Ready(n, service) || r.peers.Reliable(n, service) {
			continue
		}
		if worse[service] == nil {
			worse[service] = map[string]bool{}
		}
		worse[service][n.GetId()] = true
	}
	return worse
}

// counts is like readyCounts.
func (r reliable) counts(nodes []*v1.Node) []uint32 {
	counts := readyCounts(nodes, r.floors, r.keys)
	for service, ids := range r.without(nodes) {
		for i, count := range readyCounts(without(nodes, ids), r.floors, r.keys) {
			if cmp.Or(r.floors[r.keys[i]].GetService(), r.keys[i]) == service {
				counts[i] = count
			}
		}
	}
	return counts
}

// served is like the function served.
func (r reliable) served(nodes []*v1.Node) map[record.Mailboxes]int {
	all := served(nodes)
	for service, ids := range r.without(nodes) {
		for _, n := range nodes {
			if ids[n.GetId()] {
				all[record.MailboxesOf(n, service)]--
			}
		}
	}
	maps.DeleteFunc(all, func(_ record.Mailboxes, count int) bool { return count <= 0 })
	return all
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
