package traffic

import (
	"maps"

	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// Weights returns a node's share of new clients by service, in percent of that of the largest
// node with the same service and store. It leaves out weights of 100.
func (c Counts) Weights(n *v1.Node) map[string]uint32 { return c.WeightsUnder(nil, n) }

// WeightsUnder is like Weights, but lowers the weights of full nodes. While nodes are leaving a
// service, only that counts: clients should not move twice.
func (c Counts) WeightsUnder(load Percents, n *v1.Node) (weights map[string]uint32) {
	for _, a := range n.GetAssignments() {
		h := c[groupOf(n, a.GetService())]
		weight := h.fullWeight(n)
		if h.leaving.has(n) {
			weight = h.leaving.lowered(weight)
		} else if percent, full := load[NodeService{n.GetId(), a.GetService()}]; full && !h.leaving.any() {
			weight = max(1, weight*percent/100)
		}
		if weight < 100 {
			if weights == nil {
				weights = make(map[string]uint32)
			}
			weights[a.GetService()] = weight
		}
	}
	return weights
}

// fullWeight returns the weight that follows from a node's capacity.
func (h health) fullWeight(n *v1.Node) uint32 {
	if n.GetCapacity() >= h.largest {
		return 100
	}
	return max(1, 100*n.GetCapacity()/h.largest)
}

// leaving has the ready nodes of a group that lose the service later.
type leaving struct {
	nodes map[string]bool
	// leave and stay are the sums of the full weights of these nodes, and of the other ready ones.
	leave, stay uint64
}

// has reports whether a node gets a lower weight. If all nodes leave, none does. l may be nil.
func (l *leaving) has(n *v1.Node) bool { return l != nil && l.stay > 0 && l.nodes[n.GetId()] }

// any reports whether some node gets a lower weight. l may be nil.
func (l *leaving) any() bool { return l != nil && l.stay > 0 && l.leave > 0 }

// lowered returns the smallest weight with which no node that stays gets more than twice its
// share. That holds while the sum of all weights is at least half of what it was. The result
// is never 0, so that the node takes clients if the others fail.
func (l *leaving) lowered(weight uint32) uint32 {
	if l.leave <= l.stay {
		return 1
	}
	return uint32((uint64(weight)*(l.leave-l.stay) + 2*l.leave - 1) / (2 * l.leave))
}

// WithLeaving returns counts whose weights keep new clients away from nodes that would send them
// away again. nodes are those that were counted. leaves reports whether a node loses a service
// later, for whatever reason.
func (c Counts) WithLeaving(nodes []*v1.Node, leaves func(node, service string) bool) Counts {
	c = maps.Clone(c)
	groups := make(map[group]*leaving)
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if !record.Ready(n, a.GetService()) {
				continue
			}
			g := groupOf(n, a.GetService())
			h := c[g]
			if groups[g] == nil {
				groups[g] = &leaving{nodes: make(map[string]bool)}
				h.leaving = groups[g]
				c[g] = h
			}
			if weight := uint64(h.fullWeight(n)); leaves(n.GetId(), a.GetService()) {
				h.leaving.nodes[n.GetId()] = true
				h.leaving.leave += weight
			} else {
				h.leaving.stay += weight
			}
		}
	}
	return c
}
