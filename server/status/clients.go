package status

import (
	"slices"

	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// This file says what clients find. That differs from "ready", which also has Roster's own caution.

// worksWhileHeld reports whether a service is not ready only because its check has failed often, and does its
// work all the same.
func (t *sources) worksWhileHeld(n *v1.Node, service string) bool {
	isUsed := node.Claim(n, service).GetTask() || t.f.traffic.GetsClients(n, service)
	return node.Live(n) && health.OnlyHeld(node.Report(n, service)) && isUsed
}

// workers returns the nodes that work for the clients of a service.
func (t *sources) workers(service string) []string {
	if _, known := t.f.workers[service]; !known {
		ids := slices.Clone(t.s.GetServices()[service].GetNodes())
		t.f.workers[service] = append(ids, t.heldWorkers(service)...)
	}
	return t.f.workers[service]
}

func (t *sources) heldWorkers(service string) (ids []string) {
	for _, x := range t.f.failing {
		if x.service == service && t.worksWhileHeld(t.in.State.Node(x.node), service) {
			ids = append(ids, x.node)
		}
	}
	return ids
}

// working returns the number of workers. As in the table, a server that several nodes claim counts once.
func (t *sources) working(service string) uint32 {
	row := t.s.GetServices()[service]
	held := len(t.workers(service)) - len(row.GetNodes())
	return row.GetReady() + uint32(held)
}

// hasNode reports whether a worker may reach some mailboxes. Those of a local disk are empty here.
func (t *sources) hasNode(g health.Group) bool {
	if _, known := t.f.served[g]; !known {
		t.f.served[g] = slices.ContainsFunc(t.workers(g.Service), func(id string) bool {
			return g.Node != "" || g.MayBeOn(t.in.State.Node(id))
		})
	}
	return t.f.served[g]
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
	for _, left := range t.in.State.FormerPlaces() {
		if g.MayBeIn(health.GroupAt(left.GetNode(), left.GetService(), left.GetStore())) {
			return true
		}
	}
	return slices.ContainsFunc(t.f.nodes, func(n *v1.Node) bool {
		hasEndedItsStart := node.StillRuns(n, g.Service) && !health.Of(n, g.Service).Sick
		return g.MayBeOn(n) && (node.WasReady(n, g.Service) || hasEndedItsStart || isDrained(n))
	})
}
