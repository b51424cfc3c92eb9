package status

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/explain"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// maintenance returns the maintenance, and the hosts that it has left behind.
func (t *sources) maintenance() (all []*problem) {
	if m := t.s.GetMaintenance(); m != nil {
		summary := t.runningMaintenance
		if m.GetState() == maintenance.Stopped {
			summary = t.stoppedMaintenance
		}
		all = present(t.overdue(m), summary(m))
		if t.in.Leader != "" { // without a leader, no call is recorded
			all = append(all, notes(maintenance.NoCaller(m))...)
		}
	}
	if open := t.nodeIDs(t.leftOpen); len(open) > 0 {
		all = append(all, note(reasons.New(reasons.GrantLeftOpen, "actor", t.in.State.Maintenance().GetActor(), "granted", reasons.List(open))))
	}
	return all
}

// overdue returns the hosts that have not come back in time, or nil.
func (t *sources) overdue(m *v1.Maintenance) *problem {
	r := t.aboutNodes(reasons.MaintenanceOverdue, func(n *v1.Node) bool { return maintenance.Find(m, n.GetId()).GetOverdue() })
	if r == nil {
		return nil
	}
	p := newProblem(problems.Warning, r).Follows(lossOfNode(explain.Nodes(r)...)...)
	if m.GetState() != maintenance.Stopped {
		p.Adds = problems.Addition{Actions: present(r), Rank: rankStoppedWork}
	}
	return p
}

func (t *sources) stoppedMaintenance(m *v1.Maintenance) *problem {
	r, repaired := maintenance.Summary(m), 0
	for i, failure := range r.GetDetails() {
		if now := t.afterRepair(failure); now != nil {
			r.Details[i] = now
			repaired++
		}
	}
	failed := slice.Filter(m.GetNodes(), func(e *v1.MaintenanceNode) bool { return e.GetFailure() != nil })
	if repaired > 0 && repaired == len(failed) {
		r.Args["repaired"] = reasons.Flag(true)
	}
	p := newProblem(problems.Warning, r).Is(stoppedWork).Follows(lossOfNode(namedIn(r)...)...)
	p.Is(stoppedAt(slice.Map(failed, (*v1.MaintenanceNode).GetNode)...)...)
	if explain.Has(r, reasons.NoUserGuard) {
		p.Follows(guardOf(namedIn(r)...)...)
	}
	p.Fix.Checks = r.GetArgs()["granted"] != "" // its advice has no command then
	p.Adds = problems.Addition{Actions: present(bare(r)), Rank: rankStoppedWork}
	return p
}

// isOwnProblem reports whether a maintenance waits for something that has its own finding.
func isOwnProblem(wait *v1.Reason) bool {
	return explain.Has(wait, reasons.NodeDown, reasons.NodeSuspect, reasons.Frozen, reasons.SafeModeHolds,
		reasons.NoUserGuard, reasons.UsersOffline, reasons.ObservationUnknown)
}

// runningMaintenance returns the progress of a maintenance. Its finding names the nodes that wait for
// another problem, and does not repeat that problem.
func (t *sources) runningMaintenance(m *v1.Maintenance) *problem {
	p := note(maintenance.Summary(m))
	p.Planned = true
	if explain.Has(p.Cause, reasons.ServiceNotReady) {
		p.Is(bakeOf(explain.Nodes(p.Cause)...)...)
	}
	held := slice.Filter(m.GetNodes(), func(e *v1.MaintenanceNode) bool {
		waits := !maintenance.Granted(e) && isOwnProblem(e.GetWaiting())
		isLost := e.GetPhase() == maintenance.Draining && !node.Live(t.in.State.Node(e.GetNode()))
		return waits || isLost
	})
	p.Shown = proto.CloneOf(p.Cause)
	p.Shown.Details = slices.DeleteFunc(p.Shown.GetDetails(), isOwnProblem)
	if len(held) > 0 {
		p.Shown.Args["waiting"] = reasons.List(slice.Map(held, (*v1.MaintenanceNode).GetNode))
	}
	return p
}

// inMaintenance reports whether the maintenance will undrain a node.
func (t *sources) inMaintenance(n *v1.Node) bool {
	if maintenance.InPlace(t.s.GetMaintenance()) {
		return false
	}
	e := maintenance.Find(t.s.GetMaintenance(), n.GetId())
	return e.GetPhase() == maintenance.Draining || maintenance.Granted(e) || e.GetFailure() != nil
}

// leftOpen reports whether the command of an aborted maintenance may still run on a node.
func (t *sources) leftOpen(n *v1.Node) bool {
	return maintenance.LeftOpen(t.in.State.Maintenance(), n)
}
