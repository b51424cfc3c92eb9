package planner

import (
	"google.golang.org/protobuf/proto"

	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// ForPresets adds to the options of a preset what the nodes report, and returns the nodes as a preset must
// see them. One whose mail receivers refuse cannot run smtp-outbound.
func ForPresets(with topology.PresetOptions, nodes []*v1.Node) (topology.PresetOptions, []*v1.Node) {
	for _, n := range nodes {
		with.Users = max(with.Users, health.GroupingFor(n))
	}
	senders := health.SendersOf(with.Current, nodes)
	return with, slice.Map(nodes, func(n *v1.Node) *v1.Node {
		if senders.Refused(n) == nil {
			return n
		}
		n = node.Copy(n)
		n.Claims = proto.CloneOf(n.GetClaims())
		// Without a name, the entry keeps the list from being empty, which would mean every service.
		if sends := node.Claim(n, node.Outbound); sends != nil {
			sends.Name = ""
		}
		return n
	})
}
