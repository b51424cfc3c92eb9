package leader

import (
	"cmp"
	"slices"

	"roster/fsm"
	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// StartOfMaintenance returns the command that starts the maintenance of a plan for this state.
func StartOfMaintenance(state *fsm.State, plan *v1.PlanMaintenanceResponse, reason string) *storev1.StartMaintenance {
	c := &storev1.StartMaintenance{Nodes: plan.GetNodes(), Settings: plan.GetSettings(), Reason: reason, Outages: plan.GetOutages()}
	grades, peers := &storev1.StartMaintenance{}, health.Count(state.Nodes())
	for _, id := range plan.GetNodes() {
		n := state.Node(id)
		for i, service := range possibleServices(n, state.Effective()) {
			// Good is the default. But each node needs one entry, since a stored maintenance may have none.
			if grade := peers.Accepted(n, service); grade != health.Good || i == 0 {
				grades.AcceptedGrades = append(grades.AcceptedGrades, &v1.ServiceGrade{Node: id, Service: service, Grade: grade.Proto()})
			}
		}
	}
	state.DropNewerFields(grades)
	c.AcceptedGrades = grades.GetAcceptedGrades()
	return c
}

// possibleServices returns the services that a node has, or that a pool may give it, sorted.
func possibleServices(n *v1.Node, t *v1.Topology) []string {
	all := slice.Map(n.GetAssignments(), (*v1.Assignment).GetService)
	claims := func(service string) bool { return node.Claim(n, service) != nil }
	for _, p := range t.GetPools() {
		if eligible.Selects(p)(n) {
			all = append(all, slice.Filter(p.GetServices(), claims)...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// unhealthy names a service of a node that is worse than before the work, or returns nil. A failed
// check counts also if it failed before the work, until it passes or the operator cordons the node.
func (v *maintenanceView) unhealthy(n *v1.Node) *v1.Reason {
	e := maintenance.Find(v.m, n.GetId())
	for _, service := range possibleServices(n, v.cluster.Topology) {
		shouldServe := node.Assignment(n, service).GetWanted() == v1.Wanted_WANTED_SERVING
		if shouldServe && !health.Working(n, service) {
			continue // unreadyService judges it
		}
		sick := health.MustPassAgain(n, service, e)
		worse := health.Worse(n, service, e)
		switch {
		case sick && n.GetSettings().GetCordoned(): // the operator goes on without this node
		case takenOut(n) && !worse:
		case sick && health.AwaitsStart(n, service):
			why := reasons.New(reasons.CheckNotRepeated, "service", service, "node", n.GetId())
			return reasons.With(why, health.Why(n, service))
		case sick || worse:
			return health.Why(n, service)
		}
	}
	return nil
}

// unhealthyDone is like unhealthy, for the nodes that are done. Such a node gets no backoff, so to
// give the next node back would only repeat its drain. A node that awaits a start is named last.
func (v *maintenanceView) unhealthyDone() (untried *v1.Reason) {
	for _, n := range v.doneNodes() {
		switch why := v.unhealthy(n); {
		case why.GetCode() == reasons.CheckNotRepeated:
			untried = why
		case why != nil:
			return doneButNotReady(n, cmp.Or(sickService(n), why), true)
		}
	}
	return untried
}

// sickService names an assigned service of a node that is sick, or returns nil. One fault often fails the checks
// of all services, and the operator looks for it in those that the node serves.
func sickService(n *v1.Node) *v1.Reason {
	for _, a := range n.GetAssignments() {
		if health.Of(n, a.GetService()).Sick {
			return health.Why(n, a.GetService())
		}
	}
	return nil
}
