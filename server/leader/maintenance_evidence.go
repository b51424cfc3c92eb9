package leader

import (
	"slices"
	"time"

	"roster/internal/maintenance"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// comparedWithin is how long peers usually need to show whether a failing domain is the fault of a node.
const comparedWithin = time.Minute

// bakeTime returns how long a node must be ready. That is longer while evidence may be on its way.
func (v *maintenanceView) bakeTime(n *v1.Node) time.Duration {
	bake := v.m.GetSettings().GetBakeDuration().AsDuration()
	mailFails := func(d *v1.DaemonReport) bool { return len(d.GetFlow().GetFailingDomains()) > 0 }
	if slices.ContainsFunc(n.GetDaemons(), mailFails) {
		return bake + min(bake, comparedWithin)
	}
	return bake
}

// workOn returns what evidence from outside says about the work on a node.
func (v *maintenanceView) workOn(n *v1.Node) review.Work {
	return review.In(v.state).Maintenance(v.m, n.GetId())
}

// workBefore is like workOn, for the changed nodes that can hold the work on the next one.
func (v *maintenanceView) workBefore(next *v1.Node) review.Work {
	reports := review.In(v.state)
	if reports.MayRepair(next.GetId()) {
		return review.Work{}
	}
	return reports.Maintenance(v.m, maintenance.In(v.m, maintenance.Baking, maintenance.Done)...).WithFailedNodes(next)
}
