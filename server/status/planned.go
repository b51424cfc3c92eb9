package status

import (
	"slices"
	"time"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/fsm/whatif"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/stop"
)

// Planned work keeps the state that it causes, so that scripts see what is missing. The fields
// planned_work and planned_outage tell it from a failure.

// markOutages fills in the maintenance, and marks the nodes and members that are away for planned
// work. That excuse ends after a time, so that a host that stays away is noticed.
func markOutages(s *v1.Status, in Input) {
	if m := in.State.Maintenance(); maintenance.Active(m) {
		s.Maintenance = maintenance.Shown(m, in.State.Node, in.Now)
	}
	for _, row := range s.GetNodes() {
		n := in.State.Node(row.GetId())
		if !isDrained(n) || len(n.GetAssignments()) > 0 || isRenamed(n) {
			continue
		}
		e, limit := maintenance.Find(s.GetMaintenance(), n.GetId()), maintenance.DefaultReturn
		if e != nil {
			limit = s.GetMaintenance().GetSettings().GetReturnTimeout().AsDuration()
		}
		// Mail that is left on a host is a fault, unless its work was granted.
		excused := func(away time.Duration) bool {
			return away < limit && e.GetFailure() == nil && (maintenance.Granted(e) || record.Drained(n))
		}
		overdue := false
		if n.GetState() != v1.NodeState_NODE_STATE_UP {
			row.PlannedOutage = excused(in.Now.Sub(n.GetStateChangeTime().AsTime()))
			overdue = !row.GetPlannedOutage() && isDown(n)
		}
		for _, m := range s.GetMembers() {
			if awaySinceDrain(m, n, in.Now) && slices.Contains(maintenance.MembersOf(s.GetMaintenance(), n), m.GetId()) {
				m.PlannedOutage = excused(m.GetSilentDuration().AsDuration())
				overdue = overdue || !m.GetPlannedOutage()
			}
		}
		if e != nil && e.GetPhase() != maintenance.Pending && e.GetPhase() != maintenance.Done {
			e.Overdue = overdue
		}
	}
}

// awaySinceDrain reports whether a member is not available, and still answered when a node was drained.
func awaySinceDrain(m *v1.StatusMember, n *v1.Node, now time.Time) bool {
	drainedFor := now.Sub(n.GetSettings().GetDrain().GetCreateTime().AsTime())
	return !whatif.Available(m.GetState()) && m.GetSilentDuration().AsDuration() < drainedFor+time.Second
}

// onlyPlanned reports whether planned work is in progress, and explains all that is missing.
func onlyPlanned(s *v1.Status, in Input, f facts, at cachedPlacement) bool {
	m := s.GetMaintenance()
	if m.GetState() == maintenance.Stopped || m == nil && !slices.ContainsFunc(f.nodes, isDrained) {
		return false
	}
	if s.GetState() != v1.StatusState_STATUS_STATE_DEGRADED {
		return s.GetState() == v1.StatusState_STATUS_STATE_OK
	}
	if faulty(s, in, f) || at.shortUndrained || anyBelow(s, (*v1.ServiceStatus).GetFloor) || belowFloorOfPlace(in, f.nodes) {
		return false
	}
	// Without another fault, the remaining shortages and stand-ins come from the drains.
	return !slices.ContainsFunc(s.GetMembers(), func(m *v1.StatusMember) bool {
		return !whatif.Available(m.GetState()) && m.GetVoter() && !m.GetPlannedOutage()
	}) && !slices.ContainsFunc(f.nodes, func(n *v1.Node) bool {
		return !f.away[n.GetId()] && f.unwell(n)
	}) && !slices.ContainsFunc(f.backoffs(in.Now), func(b nodeBackoff) bool { return !isDrained(in.State.Node(b.node)) })
}

// belowFloorOfPlace reports whether a zone or region has fewer ready nodes than its floor in force.
func belowFloorOfPlace(in Input, nodes []*v1.Node) bool {
	ready := floor.Count(nodes, in.State.Floors())
	for _, part := range floor.PartsOf(in.State.Floors()) {
		if ready[floor.KeyOf(part)] < part.GetFloor() {
			return true
		}
	}
	return false
}

// shortUndrained reports whether the placement would have a shortage even if no node were drained.
func shortUndrained(view placement.View, target *placement.Target) bool {
	if len(target.Shortages) == 0 || !slices.ContainsFunc(view.Nodes, isDrained) {
		return len(target.Shortages) > 0
	}
	undrained, err := placement.Place(stop.Undrained(view, isDrained))
	return err != nil || len(undrained.Shortages) > 0
}

// usersWithoutNode names the users whose only node is drained, or has not started yet. It leaves out
// the services for which a floor says so.
func usersWithoutNode(c *whatif.Cluster) (all []*v1.Reason) {
	unserved := stop.Unserved(c, func(n *v1.Node) bool { return isDrained(n) || record.Live(n) && !record.Observes(n) })
	if len(unserved) == 0 {
		return nil
	}
	ready := map[string]bool{}
	for _, n := range c.Nodes {
		for _, a := range n.GetAssignments() {
			ready[a.GetService()] = ready[a.GetService()] || record.Ready(n, a.GetService())
		}
	}
	noFloorSaysSo := func(service string) bool { return c.Floors[service].GetTarget() == 0 || ready[service] }
	for _, n := range c.Nodes {
		if services := slice.Filter(unserved[n.GetId()], noFloorSaysSo); len(services) > 0 {
			why := reasons.New(reasons.UsersWithoutNode, "node", n.GetId(), "services", reasons.List(services))
			if store := record.Store(n, services[0]); store != record.Local {
				why.Args["store"] = store
			}
			all = append(all, why)
		}
	}
	return all
}

// addPlannedWork reports the maintenance, and the hosts that are away for planned work.
func (t *sentenceWriter) addPlannedWork() {
	if t.s.GetPlannedWork() && t.s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED {
		t.addNew(reasons.PlannedWork)
	}
	for _, why := range t.f.withoutNode[:min(len(t.f.withoutNode), 5)] {
		t.add(why)
	}
	if m := t.s.GetMaintenance(); m != nil {
		t.addNodes(reasons.MaintenanceOverdue, func(n *v1.Node) bool { return maintenance.Find(m, n.GetId()).GetOverdue() })
		t.add(maintenance.Summary(m))
		if why := maintenance.NoCaller(m); why != nil {
			t.add(why)
		}
	}
	if open := slice.Map(slice.Filter(t.f.nodes, t.leftOpen), (*v1.Node).GetId); len(open) > 0 {
		t.addNew(reasons.GrantLeftOpen, "actor", t.in.State.Maintenance().GetActor(), "granted", reasons.List(open))
	}
	t.addNodes(reasons.PlannedOutage, func(n *v1.Node) bool { return t.f.away[n.GetId()] })
	away := slice.Filter(t.s.GetMembers(), (*v1.StatusMember).GetPlannedOutage)
	if names := slice.Map(away, func(m *v1.StatusMember) string { return nameOf(t.s, m.GetId()) }); len(names) > 0 {
		t.addNew(reasons.PlannedMemberOutage, "members", reasons.List(names))
	}
}

// isLost reports whether a node is down, and not for planned work.
func (f *facts) isLost(n *v1.Node) bool { return isDown(n) && !f.away[n.GetId()] }

// inMaintenance reports whether the maintenance will undrain a node.
func (t *sentenceWriter) inMaintenance(n *v1.Node) bool {
	e := maintenance.Find(t.s.GetMaintenance(), n.GetId())
	return e.GetPhase() == maintenance.Draining || maintenance.Granted(e) || e.GetFailure() != nil
}

// leftOpen reports whether the command of an aborted maintenance may still run on a node.
func (t *sentenceWriter) leftOpen(n *v1.Node) bool {
	return maintenance.LeftOpen(t.in.State.Maintenance(), n)
}
