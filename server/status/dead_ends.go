package status

import (
	"cmp"
	"slices"

	"roster/fsm"
	"roster/fsm/whatif"
	"roster/internal/evidence"
	"roster/internal/node"
	"roster/internal/render/statsocket"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A balancer may listen at a port and still fail all its clients, for example if a firewall keeps it from the nodes.

// backendAt is one backend of one balancer.
type backendAt struct{ balancer, backend string }

// deadEnd says why a balancer can use no node of a backend.
type deadEnd struct {
	// fault is the balancer's error for one node. It is empty if an operator has disabled all nodes.
	fault string
	// node is one of the nodes.
	node string
}

// deadEnds has the backends for which a balancer can use no node, although nodes are ready.
type deadEnds map[backendAt]*deadEnd

func findDeadEnds(state *fsm.State, rule *whatif.Traffic) deadEnds {
	lacksNodes := func(r *v1.Renderer) bool {
		isSilent := r.GetTested() != portUnknown // the fault may have ended since its last report
		return !isSilent && len(r.GetUnusable())+len(r.GetDisabled()) > 0
	}
	renderers := slice.Filter(state.Renderers(), lacksNodes)
	if len(renderers) == 0 {
		return nil
	}
	found := deadEnds{}
	for _, b := range rule.Answer().GetBackends() {
		for _, r := range renderers {
			if end := deadEndOf(state, r, b); end != nil {
				found[backendAt{r.GetName(), b.GetName()}] = end
			}
		}
	}
	return found
}

// deadEndOf returns nil if a balancer may be able to pass on a client of a backend. It also returns nil if sick or
// silent nodes get the clients, since the balancer is not at fault then.
func deadEndOf(state *fsm.State, r *v1.Renderer, b *v1.Backend) (end *deadEnd) {
	service := b.GetService()
	for _, s := range slice.Filter(b.GetServers(), (*v1.BackendServer).GetGetsClients) {
		id := s.GetNode()
		started := evidence.StartOf(node.Assignment(state.Node(id), service))
		if s.GetVerdict() != v1.Verdict_VERDICT_READY || r.GetReportTime().AsTime().Before(started) {
			return nil
		}
		end = cmp.Or(end, &deadEnd{node: id})
		if entryOf(r.GetDisabled(), service, id) != nil {
			continue
		}
		// If all nodes fail only HAProxy's check, it still sends them clients. A verifier shows whether those work.
		unusable := entryOf(r.GetUnusable(), service, id)
		if unusable == nil {
			return nil
		}
		failsClients := statsocket.StopsClients(unusable.GetError()) || failsOnlyAt(state, r.GetName(), service)
		if !failsClients {
			return nil
		}
		end.fault = cmp.Or(end.fault, unusable.GetError())
	}
	return end
}

// entryOf returns the entry that names a service on a node, or nil.
func entryOf(all []*v1.UnusableServers, service, id string) *v1.UnusableServers {
	for _, entry := range all {
		if entry.GetService() == service && slices.Contains(entry.GetNodes(), id) {
			return entry
		}
	}
	return nil
}

// failsOnlyAt reports whether a verifier's test of a service fails at a balancer, and passes on a node.
func failsOnlyAt(state *fsm.State, balancer, service string) bool {
	failsThere := func(p *v1.VerifyPath) bool {
		return p.GetLast().GetVia() == balancer && p.GetFailures() >= evidence.FailuresInARow
	}
	return slices.ContainsFunc(state.Verifiers(), func(v *v1.Verifier) bool {
		return evidence.AnyPathOf(v, service, failsThere) && evidence.AnyPathOf(v, service, passesOnNode)
	})
}

// at returns why a balancer can use no node for a port, or nil.
func (d deadEnds) at(b *v1.Balancer, p *v1.BalancerPort) *deadEnd {
	return d[backendAt{b.GetName(), p.GetBackend()}]
}

// failedPorts returns the ports of a balancer that take no clients, or can pass them to no node.
func (d deadEnds) failedPorts(b *v1.Balancer) []*v1.BalancerPort {
	return slice.Filter(b.GetPorts(), func(p *v1.BalancerPort) bool { return d.failsClients(b, p) })
}

func (d deadEnds) failsClients(b *v1.Balancer, p *v1.BalancerPort) bool {
	return portFails(p) || d.at(b, p) != nil
}
