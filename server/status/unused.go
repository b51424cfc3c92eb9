package status

import (
	"slices"

	"roster/fsm/rollout"
	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// unusedNodes returns the nodes on which the operator does not let Roster start services.
func (t *sources) unusedNodes() []*problem {
	var all []*problem
	if r := t.aboutNodes(reasons.NodeObserves, node.Observes); r != nil {
		all = append(all, note(r).Advises(t.activateOne()))
	}
	lacksPool := func(n *v1.Node) bool { return len(health.UnplacedServices(n)) > 0 || t.withoutSlot(n) }
	all = append(all, some(slice.Filter(t.f.nodes, lacksPool), t.unplaced)...)
	if r := t.aboutNodes(reasons.NodeCordoned, isCordoned); r != nil {
		all = append(all, note(r).Advises(t.uncordonOneOf(t.f.nodes)).Follows(shortageByCordon))
	}
	return all
}

// activateOne returns how to activate the first observing node that would lose no service, or nil.
func (t *sources) activateOne() *v1.Reason {
	ready := t.nodeIDs(func(n *v1.Node) bool { return node.Observes(n) && !t.withoutSlot(n) })
	if len(ready) == 0 || t.s.GetTopology() == nil {
		return nil
	}
	return reasons.New(reasons.FixActivateNode, "node", ready[0])
}

// unplaced returns the problem of a node that runs services for which it has no slot.
func (t *sources) unplaced(n *v1.Node) *problem {
	addToPool, services := reasons.New(reasons.FixAddToPool, "node", n.GetId()), health.UnplacedServices(n)
	if len(services) == 0 {
		return advice(addToPool)
	}
	p := note(reasons.New(reasons.NodeUnplaced, "node", n.GetId(), "services", reasons.List(services)))
	if t.withoutSlot(n) {
		p.Advises(addToPool)
	}
	return p
}

// withoutSlot reports whether a node is in observe mode and runs a service that Roster
// would drain or stop after activation.
func (t *sources) withoutSlot(n *v1.Node) bool {
	if len(health.UnplacedServices(n)) > 0 {
		return !slices.ContainsFunc(t.f.moves, func(m *v1.Move) bool { return m.GetNode() == n.GetId() })
	}
	return node.Observes(n) && slices.ContainsFunc(t.f.held, func(h rollout.Held) bool {
		ends := h.Move.GetAction() == v1.Action_ACTION_DRAIN || h.Move.GetAction() == v1.Action_ACTION_STOP
		return ends && h.Move.GetNode() == n.GetId() && !background.Is(node.Claim(n, h.Move.GetService()))
	})
}

// uncordonOneOf returns how to end the first cordon among some nodes, or nil.
func (t *sources) uncordonOneOf(nodes []*v1.Node) *v1.Reason {
	i := slices.IndexFunc(nodes, isCordoned)
	if i < 0 {
		return nil
	}
	step := reasons.New(reasons.FixUncordonNode, "node", nodes[i].GetId(), "urgent", reasons.Flag(len(t.s.GetShortages()) > 0))
	return reasons.With(step, nodes[i].GetSettings().GetCordonReason())
}

// missingTopology says how a new cluster gets its first topology.
func (t *sources) missingTopology() []*problem {
	switch {
	case t.s.GetTopology() != nil || t.in.State.Cluster() == nil:
		return nil
	case slices.ContainsFunc(t.f.nodes, node.Observes):
		return present(advice(reasons.New(reasons.FixImportTopology)))
	}
	return present(advice(reasons.New(reasons.FixApplyTopology)))
}
