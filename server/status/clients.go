package status

import (
	"slices"

	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// This file says whether a service has clients, and a node for them.

func (t *sources) ready(service string) uint32 { return t.s.GetServices()[service].GetReady() }

// hasNode reports whether a ready node may reach some mailboxes. Those of a local disk are empty here.
func (t *sources) hasNode(g health.Group) bool {
	if _, known := t.f.served[g]; !known {
		t.f.served[g] = slices.ContainsFunc(t.s.GetServices()[g.Service].GetNodes(), func(id string) bool {
			return g.Node != "" || g.MayBeOn(t.in.State.Node(id))
		})
	}
	return t.f.served[g]
}

// silentNodeMayServe reports whether a silent node of a group keeps its clients, and probably works: its port answers,
// and no sick peer suggests that their store has failed.
func (t *sources) silentNodeMayServe(g health.Group) bool {
	answers := func(n *v1.Node) bool { return g.MayBeOn(n) && t.f.traffic.Peers.StillServes(n, g.Service) }
	isSick := func(n *v1.Node) bool { return g.MayBeOn(n) && node.Live(n) && health.Of(n, g.Service).Sick }
	return slices.ContainsFunc(t.f.nodes, answers) && !slices.ContainsFunc(t.f.nodes, isSick)
}

// isTask reports whether a service has no port, and so no clients.
func (t *sources) isTask(service string) bool {
	for _, n := range t.f.nodes {
		if claim := node.Claim(n, service); claim != nil {
			return claim.GetTask()
		}
	}
	return slices.Contains(background.All(), service)
}

// hasServed reports whether a node of a group may have been ready at some time. Until then, it has no clients.
func (t *sources) hasServed(g health.Group) bool {
	if g.Store == "" && t.s.GetServices()[g.Service].GetFloorInForce() > 0 {
		return true
	}
	isNew := t.isNewService(g.Service)
	for _, left := range t.in.State.FormerPlaces() {
		if !isNew && g.MayBeIn(health.GroupAt(left.GetNode(), left.GetService(), left.GetStore())) {
			return true
		}
	}
	return slices.ContainsFunc(t.f.nodes, func(n *v1.Node) bool {
		hasEndedItsStart := node.StillRuns(n, g.Service) && !health.Of(n, g.Service).Sick
		return g.MayBeOn(n) && (node.WasReady(n, g.Service) || hasEndedItsStart)
	})
}

// isNewService reports whether the present topology has added a service, and has not placed it yet. An earlier
// topology may have had it, but the operator has ended it since.
func (t *sources) isNewService(service string) bool {
	before := t.in.State.Revision(t.in.State.Topology().GetRevision() - 1)
	has := func(p *v1.Pool) bool { return slices.Contains(p.GetServices(), service) }
	return before != nil && !slices.ContainsFunc(before.GetTopology().GetPools(), has) && t.s.GetServices()[service].GetFloorInForce() == 0
}
