package leader

import (
	"cmp"
	"slices"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

// This file has what differs in a maintenance without drains.

const (
	// readyInPlaceWithin replaces readyWithin, since the node has clients meanwhile.
	readyInPlaceWithin = time.Minute
	// undoneWithin is longer, since a verifier may need a round to see that the node works again.
	undoneWithin = 2 * time.Minute
	// clientComesWithin is how long a node waits for a client, once another node has proven the same work.
	clientComesWithin = time.Minute
	// rarelyUsed is a service that has no client for days on most sites.
	rarelyUsed = "managesieve"
)

func (v *maintenanceView) inPlace() bool { return maintenance.InPlace(v.m) }

// obstaclesInPlace is like obstacles. The command may stop a daemon at any moment, and no other node starts first.
func (v *maintenanceView) obstaclesInPlace(n *v1.Node, allowStop bool) (against, outages []*v1.Reason) {
	if why := cmp.Or(unreachable(n), v.unsuited(n)); why != nil {
		return []*v1.Reason{why}, nil
	}
	answer, _ := v.site.Check(stop.Question{Nodes: []string{n.GetId()}, InPlace: true, AllowStop: allowStop}) // n is registered
	against = asApplyNamesThem(answer.Against)
	if e := maintenance.Find(v.m, n.GetId()); e.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED {
		// The last attempt may have left a broken config on the disk, which the next one repairs.
		against = slices.DeleteFunc(against, func(why *v1.Reason) bool { return why.GetCode() == reasons.NodeWouldNotStart })
	}
	return against, append(stop.Outages(answer.Notes), stop.GivenUp(answer.Warnings)...)
}

// proving is the bake of a node that has served during the work. It counts only results from after the work.
func (v *maintenanceView) proving(e *v1.MaintenanceNode, n *v1.Node) verdict {
	s := v.staying(e, n)
	bakeFailed := func(why *v1.Reason) *v1.Reason {
		return reasons.With(reasons.New(reasons.BakeFailed, "node", n.GetId()), why)
	}
	switch failed, unfinished := failedCheck(n), notProvable(n); {
	case s.failure != nil:
	case failed != nil && v.frozen(n) == nil: // an undo is quicker than a replacement, and moves no user
		s = verdict{failure: bakeFailed(failed)}
	case unfinished != nil:
		s = verdict{timed: true, waiting: unfinished, late: bakeFailed(unfinished)}
	case s.ready:
		s.timed = false
	}
	switch {
	case s.failure != nil && v.mayRecover(e, n):
		return verdict{timed: true, waiting: s.failure.GetDetails()[0], late: s.failure}
	case !s.advance:
		return s
	}
	if why := v.awaitedClient(e, n); why != nil {
		s.advance, s.waiting = false, why
		return s
	}
	if maintenance.Undoes(e) {
		return verdict{failure: reasons.With(reasons.New(reasons.WorkUndone, "node", n.GetId()), withoutAdvice(e.GetUndoCause()))}
	}
	return s
}

// failedCheck names a service of a node that answers, and whose check or real clients fail. It may return nil.
func failedCheck(n *v1.Node) *v1.Reason {
	for _, a := range n.GetAssignments() {
		if r := node.Report(n, a.GetService()); a.GetWanted() == v1.Wanted_WANTED_SERVING && health.AnswersSick(r) {
			return reasons.With(health.NotWorking(n, a.GetService()), diagnosis.QuoteDetail(r))
		}
	}
	return nil
}

// notProvable returns why a node has not passed although it may be ready, or nil. A daemon that has refused its
// new config, or has not read it, goes on with the old one, and may fail at its next start.
func notProvable(n *v1.Node) *v1.Reason {
	if hasOldReports(n) {
		return reasons.New(reasons.ChecksPending, "node", n.GetId())
	}
	return cmp.Or(stop.WouldNotStart(n), unreadConfig(n))
}

func unreadConfig(n *v1.Node) *v1.Reason {
	for _, d := range n.GetDaemons() {
		if d.GetChangedConfig() != "" {
			return reasons.New(reasons.NeedsReload, "software", d.GetName(), "nodes", n.GetId())
		}
	}
	return nil
}

func hasOldReports(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return health.ReportPredatesWork(n, a.GetService()) })
}

// mayRecover reports whether a failure may be older than the work, which may have repaired it. After an undo,
// nothing is left to try, so the node gets all its time.
func (v *maintenanceView) mayRecover(e *v1.MaintenanceNode, n *v1.Node) bool {
	isEarly := v.now.Sub(e.GetChangeTime().AsTime()) < v.cluster.Topology.GetPolicy().GetDownAfter().AsDuration()
	return maintenance.Undoes(e) || isEarly || node.Live(n) && hasOldReports(n)
}

// awaitedClient names the services of a ready node that a real client must still prove, or returns nil.
func (v *maintenanceView) awaitedClient(e *v1.MaintenanceNode, n *v1.Node) *v1.Reason {
	waited := v.now.Sub(e.GetReadyTime().AsTime())
	awaited := slice.Filter(slice.Map(n.GetAssignments(), (*v1.Assignment).GetService), func(service string) bool {
		return health.Working(n, service) && health.UnprovenOf(n, service) != nil && v.awaitsClient(n, service, waited)
	})
	if len(awaited) == 0 {
		return nil
	}
	return reasons.New(reasons.ClientAwaited, "node", n.GetId(), "services", reasons.List(awaited))
}

// awaitsClient reports whether a node must go on waiting for a client of a service. A balancer that counts connections
// may send all new clients to one other node. A bad config would then pass node after node. So if the service has
// clients elsewhere, the wait has no limit until one node has proven the work.
func (v *maintenanceView) awaitsClient(n *v1.Node, service string, waited time.Duration) bool {
	others := slice.Filter(v.cluster.Nodes, func(o *v1.Node) bool { return o.GetId() != n.GetId() && health.Working(o, service) })
	used := slice.Filter(others, func(o *v1.Node) bool { return health.ServedClients(node.Report(o, service)) })
	hasProvenWork := func(o *v1.Node) bool {
		return maintenance.Find(v.m, o.GetId()).GetPhase() == maintenance.Done && health.UnprovenOf(o, service) == nil
	}
	switch {
	case service == rarelyUsed, len(others) > 0 && len(used) == 0:
		return false
	case len(others) == 0, slices.ContainsFunc(used, hasProvenWork), maintenance.Undoes(maintenance.Find(v.m, n.GetId())):
		return waited < clientComesWithin
	}
	return true
}

// withoutAdvice returns a failure that is over without its fix.
func withoutAdvice(failure *v1.Reason) *v1.Reason {
	cause, _ := reasons.CutFix(failure)
	return reasons.Quote(reasons.Text(cause))
}
