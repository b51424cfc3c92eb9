package status

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm"
	"roster/fsm/freeze"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// drains returns the progress of each drain.
func (t *sources) drains() []*problem {
	isShown := func(n *v1.Node) bool {
		// The sentence about an empty node says that it can be stopped, which only a grant may say in a maintenance.
		awaitsGrant := fsm.ReadyForWork(n) && t.inMaintenance(n)
		return isDrained(n) && !awaitsGrant
	}
	return adviseOnce(some(slice.Filter(t.f.nodes, isShown), func(n *v1.Node) *problem {
		p := note(t.drain(n)).Advises(t.undrainOneOf(present(n)))
		p.Planned = true
		if p.Cause.GetCode() != reasons.NodeDraining {
			return p
		}
		if args := p.Cause.GetArgs(); t.f.isLost(n) { // its sessions and its deadline are out of date
			p.Shown = reasons.New(reasons.NodeDraining, "node", n.GetId(), "since", args["since"], "actor", args["actor"])
		}
		return p.Is(drainOf(n.GetId())...)
	}))
}

// undrainOneOf returns how to end the first drain among some nodes that no maintenance needs, or nil.
func (t *sources) undrainOneOf(nodes []*v1.Node) *v1.Reason {
	for _, n := range nodes {
		if isDrained(n) && !t.inMaintenance(n) && !t.leftOpen(n) {
			return reasons.New(reasons.FixUndrainNode, "node", n.GetId())
		}
	}
	return nil
}

// drain reports the progress of a drain.
func (t *sources) drain(n *v1.Node) *v1.Reason {
	d := n.GetSettings().GetDrain()
	args := t.since(d.GetCreateTime(), "node", n.GetId(), "actor", d.GetActor())
	if node.Drained(n) {
		args = append(args, "busy", reasons.Flag(t.leftOpen(n) || health.GoesOnSending(n)), "stale", reasons.Flag(t.in.Stale))
		return reasons.With(reasons.New(reasons.NodeDrainDone, args...), d.GetReason())
	}
	var serving, draining []string
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_DRAINING {
			serving = append(serving, a.GetService())
		} else if node.Report(n, a.GetService()).GetState() != v1.ServiceState_SERVICE_STATE_DRAINED {
			draining = append(draining, a.GetService())
		}
	}
	late := d.GetDeadlineTime() != nil && !d.GetDeadlineTime().AsTime().After(t.in.Now)
	if late {
		args = append(args, "why", t.lateCause(n, serving))
	}
	runs := func(service string) bool { return node.StillRuns(n, service) }
	args = append(args, "waiting", reasons.List(slices.DeleteFunc(slices.Clone(serving), runs)))
	serving = slice.Filter(serving, runs)
	args = t.until(d.GetDeadlineTime(), append(args, "serving", reasons.List(serving), "draining", reasons.List(draining), "late", reasons.Flag(late))...)
	return reasons.With(reasons.New(reasons.NodeDraining, args...), d.GetReason(), node.Ending(n).Reason(n.GetId()))
}

// queues returns the queues that drains wait for, and the moves of queues.
func (t *sources) queues() []*problem {
	var all []*v1.Reason
	for _, n := range slice.Filter(t.f.nodes, node.Live) {
		if awaited := health.AwaitedQueues(n, t.in.Now); len(awaited) > 0 {
			all = append(all, awaited...)
		} else {
			all = append(all, health.UnconfirmedMessages(n)...) // they wait for an operator, also without a drain
			all = append(all, health.GrowingQueues(n)...)
		}
		if m := node.RunningQueueMove(n); m != nil {
			all = append(all, reasons.With(reasons.New(reasons.QueueMoving, "node", n.GetId(), "to", m.GetTo(),
				"messages", reasons.NumberOrEmpty(m.GetProgress().GetLeft())), node.QueueMoveFailure(n)))
		}
	}
	return some(all, note)
}

// lateCause returns why a drain has passed its deadline, as an argument of reasons.NodeDraining.
// serving are the services that do not drain yet.
func (t *sources) lateCause(n *v1.Node, serving []string) string {
	left := node.Ending(n)
	atFloor := func(service string) bool {
		row := t.s.GetServices()[service]
		return node.CountsForFloor(n, service) && row.GetReady() <= cmp.Or(row.GetFloorInForce(), row.GetFloor())
	}
	switch {
	case !node.Live(n):
		return "down"
	case node.Observes(n):
		return "observes"
	case n.GetHostFreeze() != "" || slices.ContainsFunc(t.s.GetFreezes(), func(f *v1.Freeze) bool { return len(freeze.Services(f, n)) > 0 }):
		return "frozen"
	case slices.ContainsFunc(serving, func(service string) bool { return node.Claim(n, service).GetNeverStop() }):
		return "never_stop"
	case len(serving) > 0 && t.s.GetSafeMode() != nil:
		return "safe_mode"
	case len(serving) > 0 && t.f.paused:
		return "paused"
	case slices.ContainsFunc(serving, atFloor):
		return "floor"
	case len(serving) > 0:
		return "replacement"
	case left.Queued > 0 || left.Uncounted:
		return "queue"
	}
	return "stopping"
}

// drainedMailboxes returns the mailboxes that are only on a drained node.
func (t *sources) drainedMailboxes() []*problem {
	return some(t.mailboxes(node.Drained), func(r *v1.Reason) *problem { return note(r).Follows(usersWaitFor(explain.Nodes(r)...)...) })
}

// mailboxes returns a reason for each matching node whose local mailboxes are not served.
func (t *sources) mailboxes(on func(*v1.Node) bool) (away []*v1.Reason) {
	placed := slices.Concat(slices.Collect(maps.Values(t.f.pools))...)
	for _, n := range slice.Filter(t.f.nodes, on) {
		if services := unreadable(n, placed); len(services) > 0 {
			away = append(away, reasons.New(reasons.MailboxesAway, "node", n.GetId(), "services", reasons.List(services)))
		}
	}
	return away
}

// unreadable returns the services whose mailboxes are on the node's own disk while the
// node does not serve them. No other node can serve these mailboxes.
func unreadable(n *v1.Node, services []string) []string {
	return slice.Filter(n.GetLocalData(), func(service string) bool {
		return slices.Contains(services, service) && health.HasMailboxes(n, service) && !health.Working(n, service)
	})
}
