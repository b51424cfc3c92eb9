package view

import (
	"cmp"
	"slices"

	"roster/fsm/placement"
	v1 "roster/proto/roster/v1"
)

// Ready has the ready nodes of each service, so that each question needs only one lookup.
type Ready map[string]map[string]bool

// ReadyNodes returns the ready nodes of a status.
func ReadyNodes(s *v1.Status) Ready {
	ready := Ready{}
	for name, service := range s.GetServices() {
		nodes := make(map[string]bool, len(service.GetNodes()))
		for _, id := range service.GetNodes() {
			nodes[id] = true
		}
		ready[name] = nodes
	}
	return ready
}

// urgency tells how much a node needs attention. 0 means not at all.
func (r Ready) urgency(n *v1.NodeStatus) int {
	switch {
	case n.GetState() == v1.NodeState_NODE_STATE_DOWN:
		return 4
	case n.GetState() != v1.NodeState_NODE_STATE_UP:
		return 3
	case slices.ContainsFunc(n.GetServices(), func(service string) bool { return !r[service][n.GetId()] }):
		return 2
	case len(statusNotes(n)) > 0, len(n.GetDraining()) > 0, len(n.GetStandIns()) > 0:
		return 1
	default:
		return 0
	}
}

// ByAttention returns the nodes of a status that need attention, the worst first, and then
// the others.
func ByAttention(s *v1.Status) (unhealthy, healthy []*v1.NodeStatus) {
	ready := ReadyNodes(s)
	for _, n := range s.GetNodes() {
		if ready.urgency(n) > 0 {
			unhealthy = append(unhealthy, n)
		} else {
			healthy = append(healthy, n)
		}
	}
	byID := func(a, b *v1.NodeStatus) int { return placement.Compare(a.GetId(), b.GetId()) }
	slices.SortFunc(unhealthy, func(a, b *v1.NodeStatus) int { return cmp.Or(ready.urgency(b)-ready.urgency(a), byID(a, b)) })
	slices.SortFunc(healthy, byID)
	return unhealthy, healthy
}
