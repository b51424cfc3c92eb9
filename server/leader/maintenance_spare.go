package leader

import (
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// sickSpare names a failed check for which the bake of a spare waits, and how to go on. It may return nil.
func (v *maintenanceView) sickSpare(n *v1.Node) *v1.Reason {
	if len(n.GetAssignments()) > 0 || !node.Live(n) || takenOut(n) {
		return nil
	}
	for _, service := range possibleServices(n, v.cluster.Topology) {
		if health.MustPassAgain(n, service, nil) {
			return reasons.With(health.Why(n, service), reasons.New(reasons.SpareMustPass, "node", n.GetId()))
		}
	}
	return nil
}
