package status

import (
	"maps"
	"slices"
	"time"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/whatif"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
	"roster/server/status/problems"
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
			return away < limit && e.GetFailure() == nil && (maintenance.Granted(e) || node.Drained(n))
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

// workInProgress reports whether a maintenance runs, or a node is drained without one.
func workInProgress(m *v1.Maintenance, nodes []*v1.Node) bool {
	if m != nil {
		return m.GetState() != maintenance.Stopped
	}
	return slices.ContainsFunc(nodes, isDrained)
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
	unserved := stop.Unserved(c, func(n *v1.Node) bool { return isDrained(n) || node.Live(n) && !node.Observes(n) })
	if len(unserved) == 0 {
		return nil
	}
	ready := map[string]bool{}
	for _, n := range c.Nodes {
		for _, a := range n.GetAssignments() {
			ready[a.GetService()] = ready[a.GetService()] || health.Working(n, a.GetService())
		}
	}
	noFloorSaysSo := func(service string) bool { return c.Floors[service].GetTarget() == 0 || ready[service] }
	for _, n := range c.Nodes {
		if services := slice.Filter(unserved[n.GetId()], noFloorSaysSo); len(services) > 0 {
			why := reasons.New(reasons.UsersWithoutNode, "node", n.GetId(), "services", reasons.List(services))
			if store := node.Store(n, services[0]); store != node.Local {
				why.Args["store"] = store
			}
			all = append(all, why)
		}
	}
	return all
}

// usersWithoutNode returns the users who have an outage, also if an operator has accepted it.
func (t *sources) usersWithoutNode() []*problem {
	return some(t.f.withoutNode, func(r *v1.Reason) *problem {
		n := t.in.State.Node(r.GetArgs()["node"])
		p := fault(r).Is(usersWaitFor(n.GetId())...).Follows(lossOfNode(n.GetId())...)
		p.Fix.Step = t.undrainOneOf(present(n))
		p.Effects = t.effectsOfWaiting(n, explain.Services(r), r.GetArgs()["store"])
		if !isDrained(n) && slices.ContainsFunc(p.Effects, t.cutsUsersOff) {
			p.Severity = problems.FloorBroken
		}
		for _, l := range t.losses {
			includes := func(effect *v1.Reason) bool { return includesUsers(effect, r) }
			if !isDrained(n) && slices.ContainsFunc(l.Effects, includes) { // the node would stand in
				p.Follows(l.key)
			}
		}
		return p
	})
}

// effectsOfWaiting returns what users notice until a node serves some services.
func (t *sources) effectsOfWaiting(n *v1.Node, services []string, store string) (all []*v1.Reason) {
	byEffect := map[string][]string{}
	for _, service := range services {
		g, effect := health.GroupOf(n, service), reasons.EffectNone
		if g.Node != "" || !t.hasNode(g) {
			effect = t.effectOfNoNode(g)
		}
		byEffect[effect] = append(byEffect[effect], service)
	}
	for _, effect := range slices.Sorted(maps.Keys(byEffect)) {
		all = append(all, reasons.New(effect, "services", reasons.List(byEffect[effect]), "stores", store))
	}
	return all
}

// includesUsers reports whether an effect already says that some users have no node.
func includesUsers(effect, users *v1.Reason) bool {
	stores := explain.Values(effect, "stores")
	sameStore := len(stores) == 0 || slices.Contains(stores, users.GetArgs()["store"])
	isOther := func(service string) bool { return !slices.Contains(explain.Services(effect), service) }
	lacksNode := explain.Is(effect, reasons.EffectUnserved, reasons.EffectNotStarted, reasons.EffectTaskWaits, reasons.EffectMailWaits)
	return lacksNode && sameStore && !slices.ContainsFunc(explain.Services(users), isOther)
}

// plannedOutages returns the nodes and members that are away for planned work.
func (t *sources) plannedOutages() (all []*problem) {
	if r := t.aboutNodes(reasons.PlannedOutage, func(n *v1.Node) bool { return t.f.away[n.GetId()] }); r != nil {
		all = append(all, fault(r))
	}
	if away := slice.Filter(t.s.GetMembers(), (*v1.StatusMember).GetPlannedOutage); len(away) > 0 {
		r := reasons.New(reasons.PlannedMemberOutage, "members", reasons.List(slice.Map(away, t.nameOf)))
		all = append(all, faultIf(slices.ContainsFunc(away, (*v1.StatusMember).GetVoter), r))
	}
	for _, p := range all {
		p.Planned = t.f.drainsAreHarmless
		if p.Planned || !t.f.workInProgress {
			p.Effects = nil // it stays a note beside a failure or a stopped maintenance
		}
	}
	return all
}

// isLost reports whether a node is down, and not for planned work.
func (f *facts) isLost(n *v1.Node) bool { return isDown(n) && !f.away[n.GetId()] }
