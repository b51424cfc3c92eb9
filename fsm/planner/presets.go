package planner

import (
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// ForPresets returns the nodes as a preset must see them. One whose mail receivers refuse cannot run smtp-outbound.
func ForPresets(nodes []*v1.Node, current *v1.Topology) []*v1.Node {
	senders := health.SendersOf(current, nodes)
	return slice.Map(nodes, func(n *v1.Node) *v1.Node {
		if senders.Refused(n) == nil {
			return n
		}
		return topology.Without(n, node.Outbound)
	})
}
