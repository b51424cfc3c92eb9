package fsm

import (
	"cmp"
	"slices"

	"roster/fsm/schema"
	"roster/internal/evidence"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Apply marks a service as unproven in the same entry that changes it, so no client gets there first. The leader
// decides when the mark ends.

// noteWork marks all services of a node on which the work of a maintenance begins.
func (d *draft) noteWork(id string) {
	before := d.nodes.get(id)
	if before == nil || !d.since(schema.Sixth) {
		return
	}
	after := node.Copy(before)
	for _, c := range before.GetClaims().GetServices() {
		if !c.GetTask() {
			d.markUnproven(after, c.GetName(), maintenance.InPlace(d.maintenance))
		}
	}
	d.putNode(before, after)
}

// noteEndInPlace marks the services again when a grant without a drain ends, however it ends. The node has served
// during the work, and what it did then proves nothing. The work may also be the repair of a service with a backoff.
func (d *draft) noteEndInPlace(e *v1.MaintenanceNode) {
	if !maintenance.InPlace(d.maintenance) || e.GetPhase() != maintenance.Working || e.GetFailure() != nil {
		return
	}
	d.noteWork(e.GetNode())
	if before := d.nodes.get(e.GetNode()); len(before.GetBackoffs()) > 0 && e.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED {
		after := node.Copy(before)
		after.Backoffs = nil
		d.putNode(before, after)
	}
}

// noteStart marks a service whose planned start a verifier can test. Its node may have been changed by hand
// since it last served. A stand-in does not wait for a test, since clients lack a node.
func (d *draft) noteStart(after *v1.Node, a *v1.Assignment) {
	if d.since(schema.Sixth) && !a.GetStandIn() && d.hasTested(a.GetService()) {
		d.markUnproven(after, a.GetService(), false)
	}
}

// markUnproven changes a copy of a node's record.
func (d *draft) markUnproven(after *v1.Node, service string, inPlace bool) {
	all := slice.Filter(after.GetUnproven(), func(u *v1.Unproven) bool { return u.GetService() != service })
	all = append(all, &v1.Unproven{Service: service, ChangeTime: d.env.GetTime(), AwaitsTest: d.hasTested(service), InPlace: inPlace})
	slices.SortFunc(all, func(a, b *v1.Unproven) int { return cmp.Compare(a.GetService(), b.GetService()) })
	after.Unproven = all
}

// forgetFailedClients changes a copy of a node's record after a repair by hand, and reports whether it has changed
// anything. The services stay unproven. A spare gets no client that could show the repair.
func forgetFailedClients(after *v1.Node, chosen func(service string) bool) (changed bool) {
	after.Unproven = slices.Clone(after.GetUnproven())
	for i, u := range after.GetUnproven() {
		if chosen(u.GetService()) && node.FailedClients(u) {
			after.Unproven[i], changed = &v1.Unproven{Service: u.GetService(), ChangeTime: u.GetChangeTime(), InPlace: u.GetInPlace()}, true
		}
	}
	return changed
}

// hasTested reports whether a service has passed the test of a verifier on some node.
func (d *draft) hasTested(service string) bool {
	return slices.ContainsFunc(d.verifiers.list(), func(v *v1.Verifier) bool { return evidence.AnyPathOf(v, service, evidence.HasPassed) })
}

func (d *draft) setUnproven(c *storev1.SetUnproven) *storev1.Result {
	before := d.nodes.get(c.GetNode())
	if before == nil || before.GetIndex() != c.GetNodeIndex() {
		return &storev1.Result{} // the leader decides again
	}
	after := node.Copy(before)
	after.Unproven = c.GetUnproven()
	return d.putNode(before, after)
}

// sameTests reports whether the same services await a test in two records of a node.
func sameTests(a, b *v1.Node) bool {
	awaited := func(n *v1.Node) []string {
		return slice.Map(slice.Filter(n.GetUnproven(), (*v1.Unproven).GetAwaitsTest), (*v1.Unproven).GetService)
	}
	return slices.Equal(awaited(a), awaited(b))
}
