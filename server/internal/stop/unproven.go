package stop

import (
	"slices"

	"roster/fsm/record"
	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// checkFloors is whatif.CheckStop, with the services whose check has only ever failed. They count as
// status counts them. If the stop leaves a floor or a store to them, that is an outage.
func (q Question) checkFloors(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, ids []string) (whatif.StopCheck, error) {
	if q.TrustNew {
		return whatif.CheckStop(nodes, floors, ids, q.AllowStop)
	}
	nodes = record.WithSharedFailures(nodes)
	check, err := whatif.CheckStop(nodes, floors, ids, q.AllowStop)
	if outages := leftToUnproven(nodes, floors, ids); check.OK && len(outages) > 0 {
		if check.OK = q.AllowStop; !check.OK {
			check.Reasons = nil // kept floors do not explain why the nodes must not stop
		}
		check.Reasons = append(check.Reasons, outages...)
	}
	return check, err
}

// leftToUnproven returns a reason for each stopping service that works, and whose floor or store
// would depend on nodes where the check has only ever failed.
func leftToUnproven(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, ids []string) (all []*v1.Reason) {
	stops := func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) }
	for _, n := range slice.Filter(nodes, stops) {
		for _, a := range n.GetAssignments() {
			m := record.MailboxesOf(n, a.GetService())
			unproven := slice.Filter(nodes, func(o *v1.Node) bool { return record.NeverPassed(o, m.Service) && !stops(o) })
			if len(unproven) == 0 || !record.Proven(n, m.Service) {
				continue
			}
			left := slice.Filter(nodes, func(o *v1.Node) bool { return record.Proven(o, m.Service) && !stops(o) })
			if len(left) < int(floors[m.Service].GetFloor()) || !slices.ContainsFunc(left, m.MayBeOn) && slices.ContainsFunc(unproven, m.MayBeOn) {
				all = append(all, reasons.New(reasons.OthersUnproven, "service", m.Service, "node", n.GetId(), "others", reasons.List(slice.Map(unproven, (*v1.Node).GetId))))
			}
		}
	}
	return all
}
