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
		all = append(all, &v1.RefusedService{Service: service, EndSessions: replaceable && r.endsSessions(n, a, now)})
	}
	return all
}

// endsSessions reports whether a sick service has failed for down_after, and the failure is its own.
func (r *Rule) endsSessions(n *v1.Node, a *v1.Assignment, now time.Time) bool {
	since := health.FailsSince(a)
	if since == nil || now.Sub(since.AsTime()) < r.Topology.GetPolicy().GetDownAfter().AsDuration() {
		return false
	}
	return r.Peers.Confirmed(n, a.GetService()) && !r.keepsClients(n, a.GetService())
}

// FailedChecks returns the number of failed checks among the services and stores of a node.
func (r *Rule) FailedChecks(n *v1.Node) uint32 {
	count, _ := r.Peers.FailedChecks(n)
	return count
}
