package whatif

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/internal/traffic"
	"roster/fsm/record"
	"roster/fsm/rollout"
	v1 "roster/proto/roster/v1"
)

// Traffic decides which nodes of a cluster get new clients, and with what weight.
type Traffic = traffic.Rule

// Traffic returns the rule for the cluster, whose nodes must be sorted by id. leaves reports whether
// planned work drains a service on a node later. It may be nil.
func (c *Cluster) Traffic(leaves func(node, service string) bool) *Traffic {
	return traffic.New(traffic.Cluster{
		Nodes: c.Nodes, Topology: c.Topology, SafeMode: c.Restraints.SafeMode, Freezes: c.Restraints.Freezes, Former: c.Former, Leaves: leaves,
	})
}

// Drains has the services that planned work takes from nodes. The key is a node and a service.
type Drains map[[2]string]bool

// Has reports whether a node loses a service.
func (d Drains) Has(node, service string) bool { return d[[2]string{node, service}] }

// DrainsOf returns the drains of a plan.
func DrainsOf(plan *v1.Plan) Drains {
	all := Drains{}
	for _, m := range rollout.PlanMoves(plan) {
		if m.GetAction() == v1.Action_ACTION_DRAIN {
			all[[2]string{m.GetNode(), m.GetService()}] = true
		}
	}
	return all
}

// nodesWith returns the nodes. An unplaced one has no assignments, unless counts is true for it.
func (c *Cluster) nodesWith(counts func(*v1.Node) bool) []*v1.Node {
	hidden := map[string]bool{}
	for _, n := range c.Nodes {
		if record.Unplaced(n) && !counts(n) {
			hidden[n.GetId()] = true
		}
	}
	if len(hidden) == 0 {
		return c.Nodes
	}
	return c.editNodes(hidden, func(n *v1.Node) { n.Assignments = nil }).Nodes
}

// asksFor reports whether a topology asks for an unplaced node, and not merely for some node: a pool
// names it, or takes all nodes. The latter waits until all checks of the node have passed.
func asksFor(effective *v1.Topology, n *v1.Node) bool {
	starts := func(r *v1.ServiceReport) bool { return r.GetState() == v1.ServiceState_SERVICE_STATE_STARTING }
	works := !slices.ContainsFunc(n.GetReports(), starts) && !slices.ContainsFunc(record.Notices(n), record.Notice.MayHideFailure)
	return slices.ContainsFunc(effective.GetPools(), func(p *v1.Pool) bool {
		return (len(p.GetNodes()) > 0 || p.GetAll() && works) && eligible.Selects(p)(n)
	})
}
