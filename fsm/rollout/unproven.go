package rollout

import (
	"slices"
	"time"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Proofs decides which drains wait for unproven nodes. Such a node is ready, but may fail every client. So it does not
// replace a node that works. No verifier runs in a plan, so this is not a condition.
type Proofs struct {
	Nodes    []*v1.Node
	Topology *v1.Topology
	// Patience is how long a drain waits for the first client of a peer that no verifier tests. At night, none may come.
	Patience time.Duration
	Now      time.Time
}

// AwaitProofs takes the drains out of a wave that would send clients to an unproven node, and reports whether it
// took any.
func (s *Step) AwaitProofs(view View, p Proofs) bool {
	hasUnproven := func(n *v1.Node) bool { return len(n.GetUnproven()) > 0 && len(n.GetAssignments()) > 0 }
	if !slices.ContainsFunc(p.Nodes, hasUnproven) {
		return false
	}
	return s.holdDrains(view, func(m *v1.Move, leaving *v1.Node, earlier []*v1.Move) *v1.Reason {
		return p.against(leaving, m.GetService(), earlier)
	})
}

// Holds returns why the drain of a node waits for a proof, or nil.
func (p Proofs) Holds(leaving *v1.Node) *v1.Reason {
	for _, a := range leaving.GetAssignments() {
		if !hasClients(leaving, a.GetService()) {
			continue
		}
		if why := p.against(leaving, a.GetService(), nil); why != nil {
			return why
		}
	}
	return nil
}

// against returns why a service must not leave a node after some earlier moves, or nil.
func (p Proofs) against(leaving *v1.Node, service string, earlier []*v1.Move) *v1.Reason {
	if health.AwaitsTest(leaving, service) || health.Of(leaving, service).MayLoseClients {
		return nil // its clients are no better off where they are
	}
	holds := func(code string, peer *v1.Node) *v1.Reason {
		return reasons.New(code, "node", leaving.GetId(), "service", service, "peer", peer.GetId(), "test", reasons.Flag(health.AwaitsTest(peer, service)))
	}
	peers := replacements(leaving, service, earlier, p.Nodes)
	if i := slices.IndexFunc(peers, func(n *v1.Node) bool { return p.isOnItsWay(n, service) }); i >= 0 {
		return holds(reasons.ProofPending, peers[i])
	}
	failedClients := func(n *v1.Node) bool { return node.FailedClients(health.UnprovenOf(n, service)) }
	standInReturns := node.Assignment(leaving, service).GetStandIn() && !node.HasDrain(leaving)
	if i := slices.IndexFunc(peers, failedClients); i >= 0 && standInReturns {
		return holds(reasons.ProofPending, peers[i])
	}
	failed := slice.Filter(peers, func(n *v1.Node) bool { return health.FailsTest(n, service) })
	if len(failed) == 0 || leaving.GetSettings().GetDrain().GetAllowStop() {
		return nil
	}
	// The work that follows the drain of a maintenance may be the same that has broken the peer.
	isForWork := leaving.GetSettings().GetDrain() != nil && !node.DrainedByOperator(leaving)
	if isForWork || len(failed) == len(peers) || p.isAtFloorWithoutFailed(service, earlier) {
		return holds(reasons.ProofFailed, failed[0])
	}
	return nil
}

// isOnItsWay reports whether a service on a node may be proven soon.
func (p Proofs) isOnItsWay(n *v1.Node, service string) bool {
	u := health.UnprovenOf(n, service)
	switch {
	case u == nil:
		return false
	case u.GetAwaitsTest():
		return u.GetFailure() == nil
	}
	ready := node.Assignment(n, service).GetChangeTime().AsTime().Add(node.Report(n, service).GetStartDuration().AsDuration())
	return p.Now.Sub(ready) < p.Patience
}

// isAtFloorWithoutFailed reports whether one more drain would break the floor of a service, if those nodes do not
// count whose test has failed.
func (p Proofs) isAtFloorWithoutFailed(service string, earlier []*v1.Move) bool {
	counts := func(n *v1.Node) bool {
		return health.Working(n, service) && !health.FailsTest(n, service) && !drainsIn(earlier, n, service)
	}
	floor := slice.Find(p.Topology.GetServices(), (*v1.Service).GetName, service).GetFloor()
	return len(slice.Filter(p.Nodes, counts)) <= int(floor)
}
