package status

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// settled reports whether nothing moves and nothing will move soon. This requires that:
//   - no move is in progress, possible, held or blocked on nodes that Roster manages;
//   - the agents of running nodes have applied their sets;
//   - all wanted services are ready, and every floor in force is kept;
//   - no running timer will cause a move.
//
// A cluster that has lost a node permanently can be settled although slots are empty. A
// cluster with a drain in progress, or with a stand-in that will end, is not settled.
func (f *facts) settled(s *v1.Status, in Input, waiting []*v1.Reason) bool {
	if in.Leader == "" || len(f.moves)+len(f.users.Moves)+f.users.Offline > 0 || anyBelow(s, (*v1.ServiceStatus).GetFloorInForce) {
		return false
	}
	for _, r := range waiting {
		// A node that is down may never come back.
		if r.GetCode() != reasons.ChangesWaitForNode || r.GetArgs()["state"] != "down" {
			return false
		}
	}
	for _, n := range f.nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			if f.slotAtStake(n) {
				return false
			}
			continue
		}
		if setPending(n) {
			return false
		}
		for _, a := range n.GetAssignments() {
			if !node.Unplaced(n, a.GetService()) && (!health.Working(n, a.GetService()) || f.kept(n, a)) {
				return false
			}
		}
	}
	return true
}

// setPending reports whether the agent of a node has not yet applied its newest set.
// Either it has not confirmed the set, or a process still runs for a service that the
// set no longer names.
func setPending(n *v1.Node) bool {
	if node.Observes(n) {
		return false
	}
	return node.AgentLags(n) || slices.ContainsFunc(n.GetReports(), func(r *v1.ServiceReport) bool {
		if node.Assignment(n, r.GetService()) != nil || r.GetState() != v1.ServiceState_SERVICE_STATE_DRAINING && r.GetState() != v1.ServiceState_SERVICE_STATE_DRAINED {
			return false
		}
		daemon, _ := node.ReplacedDaemon(node.Claim(n, r.GetService()))
		// The agent never replaces a daemon that has a NeverStop service, so do not wait.
		return daemon != "" && !slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
			return c.GetDaemon() == daemon && c.GetNeverStop()
		})
	})
}

// slotAtStake reports whether a node that is down still has a slot, which it loses after replace_after.
func (f *facts) slotAtStake(n *v1.Node) bool {
	return slices.ContainsFunc(f.slotsOf(n), func(pool string) bool { return !node.SlotGone(n, f.pools[pool], f.policy, f.now) })
}

// slotsOf returns the pools in which the record of a node has a slot.
func (f *facts) slotsOf(n *v1.Node) (pools []string) {
	for _, a := range n.GetAssignments() {
		_, there := f.pools[a.GetPool()]
		if there && !a.GetStandIn() && a.GetWanted() == v1.Wanted_WANTED_SERVING && !slices.Contains(pools, a.GetPool()) {
			pools = append(pools, a.GetPool())
		}
	}
	return pools
}
