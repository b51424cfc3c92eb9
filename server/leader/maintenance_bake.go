package leader

import (
	"cmp"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/placement"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

// keptDaemonDown is the code of an agent's notice that a daemon with `keep_running` does not start.
const keptDaemonDown = "KEPT_DAEMON_DOWN"

// baking waits until everything that a node has or is about to get has been ready for the bake time.
func (v *maintenanceView) baking(e *v1.MaintenanceNode, n *v1.Node) verdict {
	if v.inPlace() {
		return v.proving(e, n)
	}
	return v.staying(e, n)
}

// staying decides about a node that must stay ready.
func (v *maintenanceView) staying(e *v1.MaintenanceNode, n *v1.Node) verdict {
	why, failed := v.unready(n)
	if why.GetCode() == reasons.ServiceHasGrade {
		why = cmp.Or(v.sickSpare(n), why)
	}
	late := reasons.With(reasons.New(reasons.BakeFailed, "node", n.GetId()), why)
	switch {
	case why == nil:
		baked := e.GetReadyTime() != nil && !v.now.Before(e.GetReadyTime().AsTime().Add(v.bakeTime(n)))
		if !baked && len(n.GetAssignments()) == 0 {
			why = reasons.New(reasons.BakeTestsNothing, "node", n.GetId())
		}
		if baked {
			why = v.workOn(n).Awaited(v.now)
		}
		return verdict{advance: baked && why == nil && v.lags(n) == nil, ready: true, waiting: why, timed: e.GetDeadlineTime() != nil}
	case v.hold(n) != nil:
		return verdict{waiting: v.hold(n)}
	case failed:
		return verdict{failure: late}
	}
	return verdict{timed: true, waiting: why, late: late}
}

// unready returns what is not ready on a node, or nil. failed means that waiting does not help.
func (v *maintenanceView) unready(n *v1.Node) (why *v1.Reason, failed bool) {
	if !node.Live(n) {
		return unreachable(n), true
	}
	if why, failed = v.unreadyService(n); failed {
		return why, true
	}
	if failure := cmp.Or(v.workOn(n).Disproved(), v.lastingDoubt(n)); failure != nil {
		return failure, true
	}
	why = cmp.Or(why, v.unhealthy(n), v.workOn(n).NewFault())
	for _, notice := range node.Notices(n) {
		if notice.GetCode() == keptDaemonDown {
			why = cmp.Or(why, notice.Reason())
		}
	}
	if why != nil || v.cluster.Topology == nil {
		return why, false
	}
	target, err := placement.Place(v.cluster.Placement(v.cluster.Topology))
	if err != nil {
		return reasons.Quote(err.Error()), false
	}
	wanted := target.Wanted(v.cluster.Topology)[n.GetId()]
	for _, c := range n.GetClaims().GetServices() {
		if wanted[c.GetName()] != "" && !health.Working(n, c.GetName()) {
			return health.NotWorking(n, c.GetName()), false
		}
	}
	return cmp.Or(stop.Unfit(n, v.cluster, target.Shortages), v.notBackInPool(n, target)), false
}

// lastingDoubt returns why a baking node must lose its clients although no check fails, or nil.
func (v *maintenanceView) lastingDoubt(n *v1.Node) *v1.Reason {
	for _, a := range n.GetAssignments() {
		if health.StaysInDoubt(n, a.GetService(), maintenance.Find(v.m, n.GetId()), v.now) {
			return health.Why(n, a.GetService())
		}
	}
	return nil
}

// notBackInPool names a pool in which a node does not get its slot back, or returns nil. The work may have
// made it unfit, and another node would hide that. A pool that has no slots left, or whose node is needed
// in another one, does not count.
func (v *maintenanceView) notBackInPool(n *v1.Node, target *placement.Target) *v1.Reason {
	had := maintenance.Find(v.m, n.GetId()).GetPools()
	gets := slice.Map(slice.Filter(target.Slots, func(s *v1.Slot) bool { return s.GetNode() == n.GetId() }), (*v1.Slot).GetPool)
	if takenOut(n) || slices.ContainsFunc(gets, func(pool string) bool { return !slices.Contains(had, pool) }) {
		return nil
	}
	for _, p := range v.cluster.Topology.GetPools() {
		lost := slices.Contains(had, p.GetName()) && !slices.Contains(gets, p.GetName())
		hasSlots := slice.Find(target.Slots, (*v1.Slot).GetPool, p.GetName()) != nil
		if lost && hasSlots && eligible.Selects(p)(n) {
			return reasons.New(reasons.SlotNotRegained, "node", n.GetId(), "pool", p.GetName())
		}
	}
	return nil
}

// unreadyService is like unready, for the services that a live node has, or has lost since its undrain.
func (v *maintenanceView) unreadyService(n *v1.Node) (why *v1.Reason, failed bool) {
	for _, a := range n.GetAssignments() {
		if r := node.Report(n, a.GetService()); health.FailsChange(n, a.GetService(), v.cluster.Topology.GetPolicy(), v.now) {
			return reasons.With(health.NotWorking(n, a.GetService()), diagnosis.QuoteDetail(r)), true
		} else if a.GetWanted() == v1.Wanted_WANTED_SERVING && !node.Serves(r) {
			why = cmp.Or(why, health.NotWorking(n, a.GetService()))
		}
	}
	for _, b := range n.GetBackoffs() {
		if !takenOut(n) { // otherwise it may be an old one
			return reasons.With(health.NotWorking(n, b.GetService()), b.GetReason()), true
		}
	}
	return why, false
}

// unreadyDone is like unready, for the nodes that are done. A spare first starts
// its services when another node drains. If the work has broken them, it must not reach another node.
func (v *maintenanceView) unreadyDone() (first *v1.Reason, failed bool) {
	for _, n := range v.doneNodes() {
		why, failed := v.unreadyService(n)
		if why == nil {
			continue
		}
		if why = doneButNotReady(n, why, failed); failed {
			return why, true
		}
		first = cmp.Or(first, why)
	}
	return cmp.Or(v.unhealthyDone(), first), false
}

// doneNodes returns the nodes that are done and may get services.
func (v *maintenanceView) doneNodes() []*v1.Node {
	return slices.DeleteFunc(v.nodes(maintenance.In(v.m, maintenance.Done)), func(n *v1.Node) bool { return !node.Live(n) || takenOut(n) })
}

// doneButNotReady returns the wait for a finished node. why names one of its services.
func doneButNotReady(n *v1.Node, why *v1.Reason, failed bool) *v1.Reason {
	service, inBackoff := why.GetArgs()["service"], len(n.GetBackoffs()) > 0
	r := reasons.New(reasons.DoneNodeNotReady, "node", n.GetId(), "service", service, "failed", reasons.Flag(failed),
		"unused", reasons.Flag(node.Assignment(n, service) == nil && !inBackoff), "backoff", reasons.Flag(inBackoff))
	if failed {
		reasons.With(r, why)
	}
	return r
}

func takenOut(n *v1.Node) bool {
	return n.GetSettings().GetDrain() != nil || n.GetSettings().GetCordoned()
}
