package status

import (
	"slices"

	"roster/fsm"
	"roster/internal/traffic"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// dnsProblems returns the names that lead to no assigned node, and the nodes that DNS leaves out.
// A plan shows them too, but a node can join or change its endpoints later.
func dnsProblems(state *fsm.State) (faults, warnings []*v1.Reason) {
	faults, warnings = zone.Check(traffic.Cluster{Nodes: state.Nodes(), Topology: state.Effective()})
	return faults, slices.DeleteFunc(warnings, func(r *v1.Reason) bool { return r.GetCode() == reasons.DNSLoopback })
}
