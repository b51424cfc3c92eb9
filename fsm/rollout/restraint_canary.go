package rollout

import (
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// canaryFirst holds back rebalancing on most nodes until a few have proved healthy. In
// each pool, only as many nodes may change as the policy says.
//
// Removing a service from a node is a poor test of the new topology. So a removal is
// allowed on a canary node, but on another node only while the whole canary has fewer
// nodes than the policy says.
func canaryFirst(w *wave) rule[move] {
	if w.Restraints.Canary == nil {
		return rule[move]{}
	}
	c := &canary{limit: int(w.policy.GetRollout().GetCanary()), nodes: map[string]bool{}, changed: nodeSets{}}
	for _, node := range w.Restraints.Canary.GetNodes() {
		c.nodes[node] = true
	}
	for _, t := range w.tasks {
		if a := t.assignment; c.nodes[t.host.GetId()] && t.wantedHere() && a.GetPool() == t.pool && a.GetRevision() == w.Revision {
			c.changed.add(t.pool, t.host.GetId())
		}
	}
	return rule[move]{check: c.check, observe: c.observe}
}

// canary has the nodes that change first.
type canary struct {
	limit   int // in each pool
	nodes   map[string]bool
	changed nodeSets // by pool: nodes that changed for it under this topology
}

func (c *canary) check(m move) *refusal {
	nodes := c.nodes
	if m.task.wantedHere() {
		nodes = c.changed[m.task.pool]
	}
	if m.GetCause() == v1.Cause_CAUSE_REPAIR || nodes[m.GetNode()] || len(nodes) < c.limit {
		return nil
	}
	return &refusal{why: reasons.New(reasons.CanaryFirst, "nodes", reasons.List(slices.SortedFunc(maps.Keys(c.nodes), placement.Compare))), temporary: true}
}

// observe adds a node that changes to the canary.
func (c *canary) observe(m move, o outcome) {
	if o != added || m.GetCause() == v1.Cause_CAUSE_REPAIR {
		return
	}
	c.nodes[m.GetNode()] = true
	if m.task.wantedHere() {
		c.changed.add(m.task.pool, m.GetNode())
	}
}
