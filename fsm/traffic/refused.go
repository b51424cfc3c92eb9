package traffic

import (
	"time"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// Refused returns the services whose new clients the agent of a node must turn away.
func (r *Rule) Refused(n *v1.Node, now time.Time) (all []*v1.RefusedService) {
	for _, a := range n.GetAssignments() {
		service := a.GetService()
		is := health.Of(n, service)
		if !is.MayLoseClients || r.mayGetClients(n, service) {
			continue
		}
		// In a drain, the gate stays open for drain_delay, unless peers can take the clients of a sick node.
		replaceable := is.Sick && r.Peers.HalfReady(n, service)
		if a.GetWanted() == v1.Wanted_WANTED_DRAINING && !replaceable {
			continue
		}
		refusal := &v1.RefusedService{Service: service}
		if replaceable {
			r.orderEnd(refusal, n, a, now)
		}
		all = append(all, refusal)
	}
	return all
}

// orderEnd says when the sessions of a sick service end, if the failure is its own. That is down_after from the
// beginning of the fault. A hang begins seconds before members hear of it, and only the agent knows when. Members
// count too, for an agent that is older or has restarted since.
func (r *Rule) orderEnd(refusal *v1.RefusedService, n *v1.Node, a *v1.Assignment, now time.Time) {
	since := health.FailsSince(a)
	if since == nil || !r.Peers.Confirmed(n, a.GetService()) || r.keepsClients(n, a.GetService()) {
		return
	}
	refusal.EndAfterDuration = r.Topology.GetPolicy().GetDownAfter()
	refusal.EndSessions = now.Sub(since.AsTime()) >= refusal.GetEndAfterDuration().AsDuration()
}

// FailedChecks returns the number of failed checks among the services and stores of a node.
func (r *Rule) FailedChecks(n *v1.Node) uint32 {
	count, _ := r.Peers.FailedChecks(n)
	return count
}

// Untested returns the services of a node to which balancers must send no clients until a verifier has tested them.
// It names them before they are ready, since an agent answers balancers without asking a member.
func (r *Rule) Untested(n *v1.Node) (services []string) {
	for _, a := range n.GetAssignments() {
		if r.Peers.WaitsForTest(n, a.GetService()) {
			services = append(services, a.GetService())
		}
	}
	return services
}
