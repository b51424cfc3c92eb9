package status

import (
	"slices"
	"strconv"

	"roster/fsm"
	"roster/fsm/floor"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/values"
)

// agents returns the agents that are not heard, or that do not follow their sets.
func (t *sources) agents() []*problem {
	all := present(t.suspects(), t.refusedAgents())
	if p := t.ignoredSets(reasons.NodeAhead, isAhead); p != nil {
		all = append(all, p.Advises(reasons.New(reasons.FixAdoptNode, "node", t.nodeIDs(isAhead)[0])))
	}
	frozen := some(slice.Filter(t.f.nodes, isFrozen), func(n *v1.Node) *problem {
		p := faultIf(ignoresSet(n), reasons.With(reasons.New(reasons.NodeFrozenByHost, "node", n.GetId()), reasons.Quote(n.GetHostFreeze())))
		p.Planned, p.Fix.Step = t.f.away[n.GetId()], reasons.New(reasons.FixFreezeFile, "nodes", n.GetId())
		return p
	})
	if len(frozen) > 0 {
		frozen[0].Advice = t.aboutNodes(reasons.FixFreezeFile, isFrozen)
	}
	return slices.Concat(all, frozen, present(t.ignoredSets(reasons.NodeUnconfirmed, (*v1.Node).GetUnconfirmed)))
}

// suspects returns the nodes that have just gone silent, or nil.
func (t *sources) suspects() *problem {
	isSuspect := func(n *v1.Node) bool {
		return n.GetState() == v1.NodeState_NODE_STATE_SUSPECT && !t.f.away[n.GetId()] && !t.isRefused(n)
	}
	r := t.aboutNodes(reasons.NodeSuspect, isSuspect)
	if r == nil {
		return nil
	}
	p := faultIf(slices.ContainsFunc(t.f.nodes, func(n *v1.Node) bool { return isSuspect(n) && !isRenamed(n) }), r)
	if !slices.ContainsFunc(t.f.nodes, func(n *v1.Node) bool { return isSuspect(n) && len(n.GetAssignments()) > 0 }) {
		p.Effects = present(reasons.New(reasons.EffectNone))
	}
	return p.Follows(lossOfNode(explain.Nodes(r)...)...).Follows(offlineAt(r.GetArgs()["nodes"])...)
}

// refusedAgents returns the nodes whose agents are too old for the members, or nil.
func (t *sources) refusedAgents() *problem {
	r := t.aboutNodes(reasons.AgentRefused, t.isRefused)
	if r == nil {
		return nil
	}
	return faultIf(true, r).Is(lossOfNode(explain.Nodes(r)...)...).Follows(offlineAt(r.GetArgs()["nodes"])...)
}

// isRefused reports whether a node is suspect because its agent is too old. A member may still remember the
// refusal when a new agent has connected elsewhere.
func (t *sources) isRefused(n *v1.Node) bool {
	return n.GetState() == v1.NodeState_NODE_STATE_SUSPECT && slices.Contains(t.in.RefusedNodes, n.GetId())
}

// ignoredSets returns one problem for the nodes that do not follow their sets for one cause, or nil.
func (t *sources) ignoredSets(code string, matches func(*v1.Node) bool) *problem {
	r := t.aboutNodes(code, matches)
	if r == nil {
		return nil
	}
	shouldFollow := slice.Filter(slice.Filter(t.f.nodes, matches), ignoresSet)
	p := faultIf(len(shouldFollow) > 0, r)
	p.Planned = !slices.ContainsFunc(shouldFollow, func(n *v1.Node) bool { return !t.f.away[n.GetId()] })
	return p
}

// identities returns what is wrong with the names, addresses, stored values and certificates of hosts.
func (t *sources) identities() []*problem {
	twice := some(slice.Filter(t.f.nodes, t.f.hasSecondAgent), func(n *v1.Node) *problem {
		second := n.GetSecondAgent().GetAddress()
		p := fault(reasons.New(reasons.TwoAgents, "node", n.GetId(), "address", n.GetAddress(), "second", second))
		p.Planned = t.f.away[n.GetId()]
		return p.Advises(reasons.New(reasons.FixTwoAgents, "node", n.GetId(), "second", second))
	})
	shared := some(claimedTwice(t.f.nodes), func(r *v1.Reason) *problem { return fault(r).Advises(reasons.New(reasons.FixSameEndpoint)) })
	renamed := some(slice.Filter(t.f.nodes, isRenamed), func(n *v1.Node) *problem {
		p := note(reasons.New(reasons.NodeRenamed, "node", n.GetId(), "name", n.GetRenamedTo()))
		return p.Advises(reasons.New(reasons.FixForgetName, "node", n.GetId()))
	})
	expiring := some(slice.Map(t.s.GetExpiringCertificates(), t.certificate), fault)
	return slices.Concat(adviseOnce(twice), adviseOnce(shared), adviseOnce(renamed), some(invalidValues(t.f.nodes), note), expiring)
}

// adviseOnce keeps only the first advice of similar problems as a sentence.
func adviseOnce(all []*problem) []*problem {
	advised := false
	for _, p := range all {
		if advised {
			p.Advice = nil
		}
		advised = advised || p.Advice != nil
	}
	return all
}

// certificate reports a certificate that expires soon or has expired, and what to do.
func (t *sources) certificate(c *v1.ExpiringCertificate) *v1.Reason {
	code := reasons.CertificateEnds
	if !t.in.Now.Before(c.GetExpireTime().AsTime()) {
		code = reasons.CertificateEnded
	}
	return reasons.New(code, t.until(c.GetExpireTime(), "identity", c.GetIdentity(), "renews", reasons.Flag(c.GetRenews()))...)
}

// claimedTwice returns one reason for each set of nodes that claim the same endpoint.
func claimedTwice(nodes []*v1.Node) (all []*v1.Reason) {
	reported := map[string]bool{}
	for _, server := range floor.FindShared(nodes) {
		if r := server.Reason(); !reported[r.GetArgs()["nodes"]] {
			reported[r.GetArgs()["nodes"]], all = true, append(all, r)
		}
	}
	return all
}

func (f *facts) hasSecondAgent(n *v1.Node) bool { return fsm.SecondAgent(n, f.now) != nil }

// invalidValues names the stored values of nodes that today's rules refuse. They stay in
// force, so they do not degrade the cluster.
func invalidValues(nodes []*v1.Node) (all []*v1.Reason) {
	for _, n := range nodes {
		add := func(faults []values.Fault, byOperator bool) {
			for _, f := range faults {
				all = append(all, reasons.With(reasons.New(reasons.InvalidValue,
					"node", n.GetId(), "key", f.Key, "value", strconv.Quote(f.Value), "setting", reasons.Flag(byOperator)), reasons.Quote(f.Message+"; "+f.Fix)))
			}
		}
		add(values.OfSettings(n.GetSettings()), true)
		add(values.OfClaims(n.GetClaims()), false)
	}
	return all
}
