package leader

import (
	"slices"
	"time"

	"roster/internal/evidence"
	"roster/internal/maintenance"
	v1 "roster/proto/roster/v1"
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

// newEvidence returns why evidence from outside holds the bake of a node, or nil.
func (v *maintenanceView) newEvidence(n *v1.Node) *v1.Reason {
	return evidence.Of([]*v1.Node{n}).HoldsMaintenance(v.m, n.GetId())
}

// heldByEvidence returns why evidence against a changed node holds the work on the next one, or nil.
func (v *maintenanceView) heldByEvidence(next *v1.Node) *v1.Reason {
	all := evidence.Of(v.state.Nodes())
	if all.Names(next.GetId()) {
		return nil // the work may be its repair
	}
	changed := maintenance.In(v.m, maintenance.Baking, maintenance.Done)
	return all.HoldsMaintenance(v.m, changed...)
}
