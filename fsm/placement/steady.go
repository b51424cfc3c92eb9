package placement

import (
	"slices"
	"time"

	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Steady reports whether a target depends neither on floors, nor on the time, nor on which
// services are ready. v must be the view of the target. Place gives the same slots again after
// any moves towards a steady target, until a node is [Troubled] or changes in another way.
func (t *Target) Steady(v View) bool {
	return len(t.StandIns) == 0 && len(t.Shortages) == 0 &&
		!slices.ContainsFunc(v.Nodes, func(n *v1.Node) bool { return Troubled(n, v.Topology.GetPolicy(), v.Now) || storesLocally(n) })
}

// storesLocally reports whether a service that becomes ready on a node may bind its pool to it.
func storesLocally(n *v1.Node) bool {
	return len(n.GetLocalData()) > 0 ||
		slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return c.GetStorage() == node.Local })
}

// Troubled reports whether a node is down, may have lost a service, is in retry backoff, or stands in.
func Troubled(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	return !node.Live(n) ||
		slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
			return a.GetStandIn() || health.LostLive(n, a, policy, now) || health.MayHaveFailed(n, a.GetService())
		}) ||
		slices.ContainsFunc(n.GetBackoffs(), func(b *v1.Backoff) bool {
			_, barred := health.BackoffUntil(n, b.GetService(), now)
			return barred
		})
}
