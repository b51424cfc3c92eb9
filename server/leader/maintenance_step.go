package leader

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
	"roster/server/status/review"
)

const (
	// lookAhead is how many pending nodes may pass one that must wait. Each costs a plan.
	lookAhead = 20
	// stopsWithin is how long a grant waits for the daemons of an empty node to end.
	stopsWithin = 10 * time.Second
	// goesDownWithin is how long a host may stay up after the caller lost its connection to it.
	goesDownWithin = 2 * time.Minute
	// outlivesBy is how long after the end of a command its host must be heard. A host that shuts
	// down still sends heartbeats for a moment.
	outlivesBy = 3 * time.Second
	// usersMoveWithin is how long the users of a node may take to leave it.
	usersMoveWithin = 5 * time.Minute
)

// verdict is the decision about one node. The zero value means that it waits, and that no time runs.
type verdict struct {
	advance bool
	// timed means that the time limit of the phase runs. late is the failure at its end.
	timed bool
	late  *v1.Reason
	// overtime delays that failure.
	overtime time.Duration
	// move is the move of a queue that begins now, or nil.
	move *storev1.MoveQueue
	// ready means that the node is empty, or ready, depending on its phase.
	ready            bool
	waiting, failure *v1.Reason
}

// next returns the next change of the maintenance, or nil. Nodes that are taken come first.
func (v *maintenanceView) next() *storev1.AdvanceMaintenance {
	var taken, pending []*v1.MaintenanceNode
	for _, e := range v.m.GetNodes() {
		if why := v.neededBack(e); why != nil {
			return &storev1.AdvanceMaintenance{Run: v.m.GetRun(), Node: e.GetNode(), GiveBack: true, Waiting: why}
		}
		switch {
		case e.GetPhase() == maintenance.Done, e.GetFailure() != nil:
		case e.GetPhase() == maintenance.Pending:
			pending = append(pending, e)
		default:
			taken = append(taken, e)
		}
	}
	for _, e := range append(taken, pending[:min(len(pending), lookAhead)]...) {
		if c := v.change(e); c != nil {
			return c
		}
	}
	return nil
}

// neededBack returns why users need a node that the maintenance drains and has not worked on, or nil.
func (v *maintenanceView) neededBack(e *v1.MaintenanceNode) *v1.Reason {
	n := v.state.Node(e.GetNode())
	if !maintenance.Untouched(e) || !maintenance.MayGiveBack(v.m, n) || unreachable(n) != nil || v.frozen(n) != nil {
		return nil
	}
	// The operator has accepted an outage for the work, and not for a wait without an end.
	goesOn := maintenance.Connected(v.m, v.now) && v.hold(n) == nil && v.unhealthyDone() == nil
	allowStop := e.GetAllowStop() && goesOn
	answer, _ := v.site.Check(stop.Question{Nodes: []string{n.GetId()}, Drain: true, HostsStay: true, AllowStop: allowStop}) // n is registered
	why := slices.Concat(stop.Floors(answer.Against), stop.Outages(answer.Against), stop.Only(answer.Against, reasons.NodeWouldNotStart))
	// A replacement of unknown health gets no backoff, so to give n back would only repeat its drain.
	why = slices.DeleteFunc(why, func(r *v1.Reason) bool { return r.GetCode() == reasons.OthersUnproven })
	if !goesOn {
		why = append(why, stop.GivenUp(answer.Warnings)...)
	}
	if why = append(why, v.state.BrokenFloor()); why[0] != nil {
		return notTaken(n, why[0])
	}
	if why, failed := v.unreadyDone(); failed {
		return why
	}
	return v.workBefore(n).NewFault()
}

// change returns the command for a node, or nil if its entry is up to date.
func (v *maintenanceView) change(e *v1.MaintenanceNode) *storev1.AdvanceMaintenance {
	c := &storev1.AdvanceMaintenance{Run: v.m.GetRun(), Node: e.GetNode(), Phase: e.GetPhase(), NextPhase: e.GetPhase()}
	n := v.state.Node(e.GetNode())
	if n == nil || n.GetRenamedTo() != "" {
		return v.finishRemoved(e, c)
	}
	s := map[v1.MaintenancePhase]func(*v1.MaintenanceNode, *v1.Node) verdict{
		maintenance.Pending: v.pending, maintenance.Draining: v.draining, maintenance.Working: v.working,
		maintenance.Returning: v.returning, maintenance.Baking: v.baking,
	}[e.GetPhase()](e, n)
	switch {
	case s.advance:
		if c.NextPhase++; c.GetNextPhase() <= maintenance.Working {
			c.Facts = v.facts(n)
		}
		return c
	case s.failure != nil, s.timed && s.late != nil && e.GetDeadlineTime() != nil && !v.now.Before(e.GetDeadlineTime().AsTime().Add(s.overtime)):
		c.Failure = cmp.Or(s.failure, s.late)
		return c
	case s.move != nil:
		c.MoveQueue = s.move
		return c
	}
	if c.Waiting = s.waiting; s.timed {
		c.DeadlineTime = cmp.Or(e.GetDeadlineTime(), timestamppb.New(v.now.Add(v.limit(e.GetPhase(), n))))
	}
	if s.ready {
		c.ReadyTime = cmp.Or(e.GetReadyTime(), timestamppb.New(v.now))
	}
	if proto.Equal(c.GetWaiting(), e.GetWaiting()) && c.GetDeadlineTime() == e.GetDeadlineTime() && c.GetReadyTime() == e.GetReadyTime() &&
		c.GetWaiting().GetCode() != reasons.LeadershipMoves {
		return nil
	}
	return c
}

// finishRemoved completes the command for a node that is no longer registered. It returns nil while
// the node has a grant, because its command may still run. No agent reports the reboot of such a
// host, so a member there counts as granted until the host must have gone down.
func (v *maintenanceView) finishRemoved(e *v1.MaintenanceNode, c *storev1.AdvanceMaintenance) *storev1.AdvanceMaintenance {
	if c.GetPhase() == maintenance.Working && !v.hostsStay() {
		return nil
	}
	mayGoDown := c.GetPhase() == maintenance.Returning && v.sinceWork(e.GetNode()) < goesDownWithin
	if mayGoDown && len(e.GetMembers()) > 0 {
		return nil
	}
	c.NextPhase = maintenance.Done
	return c
}

// mayBegin reports whether a drain or a grant may follow now.
func (v *maintenanceView) mayBegin() bool {
	return v.m.GetState() == maintenance.Running && maintenance.Asked(v.m, v.now)
}

// against returns why a node is not taken now, or nil. A record must stay small.
func (v *maintenanceView) against(e *v1.MaintenanceNode, n *v1.Node) *v1.Reason {
	if why := v.hold(n); why != nil {
		return why
	}
	if why := v.workBefore(n).NewFault(); why != nil {
		return why
	}
	// The drain of n may start the service on a finished node, and so repeat its check. The work still waits.
	unready, _ := v.unreadyDone()
	drainMayTest := unready.GetCode() == reasons.CheckNotRepeated && e.GetPhase() == maintenance.Pending
	if unready != nil && !drainMayTest {
		return unready
	}
	against, outages := v.obstacles(n, e.GetAllowStop())
	switch {
	case drainMayTest && len(against)+len(outages) > 0:
		return unready
	case len(against) > 0:
		return notTaken(n, against[:min(len(against), 3)]...)
	case v.state.BrokenFloor() != nil: // obstacles counts on the repairs that are under way, but Apply does not
		return notTaken(n, v.state.BrokenFloor())
	case len(outages) > 0 && e.GetPhase() == maintenance.Pending && len(maintenance.Taken(v.m)) > 0:
		return reasons.New(reasons.OutageWaits)
	case len(outages) > 0 && e.GetPhase() == maintenance.Draining: // no message may be able to pass until n is back
		return nil
	}
	return v.workBefore(n).Awaited(v.now)
}

func (v *maintenanceView) pending(e *v1.MaintenanceNode, n *v1.Node) verdict {
	switch {
	case maintenance.Full(v.m) || v.m.GetState() != maintenance.Running:
		return verdict{}
	case !v.mayBegin():
		return verdict{waiting: e.GetWaiting()}
	}
	why := v.against(e, n)
	if offline := v.offlineUsers(); why == nil && offline != nil {
		why = notTaken(n, offline)
	}
	return verdict{advance: why == nil, waiting: why}
}

// offlineUsers returns an outage of Dovecot's users, or nil. No users move for planned work meanwhile.
func (v *maintenanceView) offlineUsers() *v1.Reason {
	return cmp.Or(v.cluster.Users().Findings().Outages...)
}

func (v *maintenanceView) draining(e *v1.MaintenanceNode, n *v1.Node) verdict {
	if v.inPlace() {
		return v.granting(e, n, false)
	}
	if !fsm.ReadyForWork(n) {
		if why := v.hold(n); why != nil {
			return verdict{waiting: why}
		}
		unproven := review.DrainProofs(v.state, v.now).Holds(n)
		if unproven.GetCode() == reasons.ProofPending { // its drain has not begun, so no time runs
			return verdict{waiting: unproven}
		}
		serves := func(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_SERVING }
		serving := slice.Map(slice.Filter(n.GetAssignments(), serves), (*v1.Assignment).GetService)
		late := reasons.New(reasons.DrainTookTooLong, "node", n.GetId(), "serving", reasons.List(serving))
		late = reasons.With(late, unreachable(n), unproven, node.Ending(n).Reason(n.GetId()))
		waits := verdict{timed: true, waiting: cmp.Or(v.offlineUsers(), unproven), late: reasons.With(late, whyMailStays(e, n)...), move: v.nextMove(e, n)}
		if !fsm.MailHoldsWork(n) || maintenance.KeepsQueue(n) {
			waits.overtime = v.usersOvertime(n)
		}
		return waits
	}
	// The agent reports the end of a move some seconds after its last message.
	moves := v.m.GetSettings().GetQueue() == maintenance.MoveQueue && node.RunningQueueMove(n) != nil
	stops := moves || slices.ContainsFunc(n.GetReports(), func(r *v1.ServiceReport) bool { return node.StillRuns(n, r.GetService()) })
	return v.granting(e, n, stops)
}

// granting decides whether the work on a node may begin now. stops means that something still ends there.
func (v *maintenanceView) granting(e *v1.MaintenanceNode, n *v1.Node, stops bool) verdict {
	switch why := v.against(e, n); {
	case why != nil:
		return verdict{ready: true, waiting: why}
	case !v.mayBegin(), v.lags(n) != nil, stops && (e.GetReadyTime() == nil || v.now.Before(e.GetReadyTime().AsTime().Add(stopsWithin))):
		return verdict{ready: true}
	case slices.Contains(v.facts(n).GetOnHost(), v.members.Leader()):
		return verdict{ready: true, waiting: reasons.New(reasons.LeadershipMoves)}
	}
	return verdict{advance: true}
}

// lags returns why the record of a node may be out of date, or nil.
func (v *maintenanceView) lags(n *v1.Node) *v1.Reason {
	if why := unreachable(n); why != nil {
		return why
	}
	if !v.heard(n) || node.AgentLags(n) {
		return reasons.New(reasons.AgentLags)
	}
	return nil
}

// working waits for the caller's result, or until the agent has stopped all daemons.
func (v *maintenanceView) working(e *v1.MaintenanceNode, n *v1.Node) verdict {
	if v.m.GetSettings().GetWork() != maintenance.Restart {
		return verdict{waiting: e.GetWaiting()}
	}
	claimed := slice.Map(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName)
	running := slices.DeleteFunc(claimed, func(service string) bool { return node.Report(n, service).GetDaemonStopped() })
	why := v.lags(n)
	if why == nil && len(running) > 0 {
		why = reasons.New(reasons.DaemonsStillRun, "services", reasons.List(running))
	}
	return verdict{advance: why == nil, timed: v.hold(n) == nil, waiting: why, late: reasons.With(reasons.New(reasons.WorkFailed, "node", n.GetId()), why)}
}

// returning waits for the agent and the members of a host. Its time runs even during a freeze, so
// that a host that stays away is noticed.
func (v *maintenanceView) returning(e *v1.MaintenanceNode, n *v1.Node) verdict {
	why, since := v.notBack(e, n), v.sinceWork(n.GetId())
	late := reasons.With(reasons.New(reasons.NodeNotBack, "node", n.GetId()), why)
	disconnected := e.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_DISCONNECTED
	switch {
	case why == nil && v.inPlace(): // its bake begins with new reports
		return verdict{advance: true}
	case why == nil && v.m.GetSettings().GetWork() != maintenance.Restart && !v.heardWithin(n, since-outlivesBy):
		return verdict{} // soon the agent is heard again, or lags
	case why == nil:
		return verdict{advance: v.frozen(n) == nil, waiting: v.frozen(n)}
	case why.GetCode() == reasons.NotRebooted && disconnected && since > goesDownWithin:
		return verdict{failure: late}
	}
	return verdict{timed: true, waiting: why, late: late}
}

// notBack returns what a host still lacks after the work, or nil.
func (v *maintenanceView) notBack(e *v1.MaintenanceNode, n *v1.Node) *v1.Reason {
	switch why := v.lags(n); {
	case why != nil:
		return why
	case maintenance.LacksReboot(v.m, e, n):
		return reasons.New(reasons.NotRebooted)
	case slices.ContainsFunc(n.GetReports(), (*v1.ServiceReport).GetDaemonStopped):
		return reasons.New(reasons.AgentLags)
	case len(e.GetMembers()) == 0:
		return nil
	}
	away := slice.Filter(v.site.Unavailable(), func(id string) bool { return slices.Contains(e.GetMembers(), id) })
	if len(away) == 0 {
		return nil
	}
	return reasons.New(reasons.MemberNotBack, "members", reasons.List(slice.Map(away, v.memberName)))
}
