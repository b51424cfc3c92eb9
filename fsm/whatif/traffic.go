package whatif

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/rollout"
	"roster/fsm/traffic"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Traffic decides which nodes of a cluster get new clients, and with what weight.
type Traffic = traffic.Rule

// Traffic returns the rule for the cluster, whose nodes must be sorted by id. leaves reports whether
// planned work drains a service on a node later. It may be nil.
func (c *Cluster) Traffic(leaves func(node, service string) bool) *Traffic {
	return traffic.New(c.forTraffic(leaves))
}

func (c *Cluster) forTraffic(leaves func(node, service string) bool) traffic.Cluster {
	return traffic.Cluster{
		Nodes: c.Nodes, Topology: c.Topology, SafeMode: c.Restraints.SafeMode, Freezes: c.Restraints.Freezes, Former: c.Former, Leaves: leaves,
		Schema: c.Schema, StoreOrder: c.StoreOrder,
	}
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

// nodesWith returns the nodes without the assignments of unplaced services, unless counts is true for them.
func (c *Cluster) nodesWith(counts func(n *v1.Node, service string) bool) []*v1.Node {
	if !slices.ContainsFunc(c.Nodes, (*v1.Node).GetNeedsPool) {
		return c.Nodes
	}
	return slice.Map(c.Nodes, func(n *v1.Node) *v1.Node {
		if !n.GetNeedsPool() {
			return n
		}
		seen := node.Copy(n)
		seen.Assignments = slice.Filter(n.GetAssignments(), func(a *v1.Assignment) bool { return !node.Unplaced(n, a.GetService()) || counts(n, a.GetService()) })
		return seen
	})
}

// asksFor reports whether a topology asks for an unplaced service on this node, and not merely on some
// node: a pool names the node, or takes all nodes. The latter waits until the service is known to work.
func asksFor(effective *v1.Topology, n *v1.Node, service string) bool {
	works := health.Runs(node.Report(n, service)) && health.Of(n, service).Outlook == health.Good
	return slices.ContainsFunc(effective.GetPools(), func(p *v1.Pool) bool {
		return slices.Contains(p.GetServices(), service) && (len(p.GetNodes()) > 0 || p.GetAll() && works) && eligible.Selects(p)(n)
	})
}
