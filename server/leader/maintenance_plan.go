package leader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/fsm/eligible"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/internal/health"
	"roster/internal/mail/taskreload"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
	"roster/server/leader/stop"
	"roster/server/status/review"
)

// PlanMaintenance returns the order of the nodes, the longest time, and what is against a start.
// settings must have all defaults, and topology is the one in force. figures may be nil.
func PlanMaintenance(ctx context.Context, state *fsm.State, topology *v1.Topology, members Members, figures scale.Figures, nodes []*v1.Node,
	settings *v1.MaintenanceSettings, now time.Time,
) *v1.PlanMaintenanceResponse {
	v := newMaintenanceView(ctx, state, topology, members, now)
	plan := &v1.PlanMaintenanceResponse{Settings: settings, Index: state.Index()}
	if maintenance.Active(v.m) {
		plan.Obstacles = append(plan.Obstacles, reasons.New(reasons.MaintenanceActive, "actor", v.m.GetActor()))
		return plan
	}
	v.m = &v1.Maintenance{Settings: settings}
	// Nodes that are drained go first, since they have no clients. Spares follow the nodes that serve, since
	// only those show whether the work is good. The leader's host goes last, so that the leadership moves only once.
	rank, leader := map[*v1.Node]int{}, members.Leader()
	for _, n := range nodes {
		switch {
		case n.GetSettings().GetDrain() != nil && !v.inPlace():
			rank[n] = -1
		case !v.hostsStay() && slices.Contains(v.site.On(n), leader):
			rank[n] = 2
		case len(n.GetAssignments()) == 0:
			rank[n] = 1
		}
	}
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b *v1.Node) int {
		return cmp.Or(cmp.Compare(rank[a], rank[b]), placement.Compare(a.GetId(), b.GetId()))
	})
	// An aborted maintenance may have left nodes drained. The others are judged as if those were back.
	comesBack := func(n *v1.Node) bool { return maintenance.OwnsDrain(n) && rank[n] < 0 && !v.inPlace() }
	after := v.withUndrained(comesBack)
	var longest, expected time.Duration
	for _, n := range nodes {
		judge := after
		if comesBack(n) {
			judge = v
		}
		judge.addToPlan(plan, n)
		plan.Nodes = append(plan.Nodes, n.GetId())
		longest += v.limit(maintenance.Draining, n) + v.limit(maintenance.Working, n) + v.limit(maintenance.Returning, n) + v.limit(maintenance.Baking, n)
		longest += v.usersOvertime(n)
		longest = min(longest, 100*365*24*time.Hour) // it must not overflow
		expected = min(expected+v.expected(n), longest)
	}
	plan.LongestDuration = durationpb.New(longest)
	plan.ExpectedDuration = durationpb.New(expected / time.Duration(max(1, min(int(settings.GetMaxNodes()), len(nodes)))))
	if !v.inPlace() {
		plan.Notices = slices.Concat(plan.GetNotices(), after.drainWarnings(plan.GetNodes(), figures), taskreload.NoticesOfDrains(nodes...))
	}
	if !review.In(state).AnyTests(now) {
		plan.Notices = append(plan.Notices, reasons.New(reasons.NoTestAccount))
	}
	return plan
}

// addToPlan adds the obstacles, outages and notices of a node.
func (v *maintenanceView) addToPlan(plan *v1.PlanMaintenanceResponse, n *v1.Node) {
	against, outages := v.obstacles(n, plan.GetSettings().GetAllowStop())
	if len(against) > 0 {
		plan.Obstacles = append(plan.Obstacles, notTaken(n, against...))
	} else if len(outages) > 0 {
		if plan.GetSettings().GetAllowStop() { // the drain of such a node accepts every outage
			plan.Outages = append(plan.Outages, n.GetId())
		}
		plan.Notices = append(plan.Notices, reasons.With(reasons.New(reasons.NodeHasOutage, "node", n.GetId()), outages...))
	}
	if why := v.sickSpare(n); why != nil {
		plan.Notices = append(plan.Notices, why)
	}
	if why := v.queueNotice(n); why != nil && !v.inPlace() {
		plan.Notices = append(plan.Notices, why)
	}
	onHost := slices.Compact(slices.Sorted(slices.Values(v.facts(n).GetOnHost())))
	if names := slice.Map(onHost, v.memberName); len(names) > 0 {
		plan.Notices = append(plan.Notices, reasons.New(reasons.MemberOnHost, "node", n.GetId(), "members", reasons.List(names)))
	}
	if why := v.hold(n); why != nil && !slices.Contains(reasons.Keys(plan.GetNotices()), reasons.Key(why)) {
		plan.Notices = append(plan.Notices, why)
	}
}

// drainWarnings returns the first warning of each kind for each pool, if the nodes are taken in this order.
func (v *maintenanceView) drainWarnings(order []string, figures scale.Figures) (warnings []*v1.Reason) {
	if len(v.cluster.Sizes)+len(health.Groupings(v.cluster.Nodes)) == 0 {
		return nil
	}
	site, seen := v.site, map[[2]string]bool{}
	site.Figures = figures
	for together := range slices.Chunk(order, int(v.m.GetSettings().GetMaxNodes())) {
		answer, _ := site.Check(stop.Question{Nodes: together, Drain: true, HostsStay: true}) // the nodes are registered
		for _, why := range answer.Warnings {
			if why.GetCode() == reasons.OnlyNodeLeaves {
				continue // addToPlan names it with its node
			}
			if key := [2]string{why.GetCode(), why.GetArgs()["pool"]}; !seen[key] {
				seen[key], warnings = true, append(warnings, why)
			}
		}
	}
	return warnings
}

func notTaken(n *v1.Node, why ...*v1.Reason) *v1.Reason {
	return reasons.With(reasons.New(reasons.NodeNotTaken, "node", n.GetId()), why...)
}

// withUndrained returns the view of a cluster in which some nodes are no longer drained.
func (v *maintenanceView) withUndrained(undrains func(*v1.Node) bool) *maintenanceView {
	view, cluster := *v, *v.cluster
	view.cluster, view.site.Cluster, cluster.Nodes = &cluster, &cluster, slices.Clone(cluster.Nodes)
	for i, n := range cluster.Nodes {
		if undrains(n) {
			cluster.Nodes[i] = node.Copy(n)
			cluster.Nodes[i].Settings = &v1.NodeSettings{Cordoned: n.GetSettings().GetCordoned()}
		}
	}
	return &view
}

// hold returns the pause, canary, safe mode or freeze that holds the maintenance of a node, or nil.
func (v *maintenanceView) hold(n *v1.Node) *v1.Reason {
	switch r := v.cluster.Restraints; {
	case r.Pause != nil:
		return rollout.PauseReason(r.Pause)
	case r.Canary != nil:
		return reasons.New(reasons.CanaryFirst, "nodes", reasons.List(r.Canary.GetNodes()))
	}
	return v.frozen(n)
}

// frozen is like hold, without the restraints of a rollout. Those let repairs use an undrained node.
func (v *maintenanceView) frozen(n *v1.Node) *v1.Reason {
	return freeze.MaintenanceHold(v.state.SafeMode(), v.state.Freezes(), n, v.now)
}

// obstacles returns why a node cannot be drained and worked on now, and the outages that allowStop or
// the topology accepts.
func (v *maintenanceView) obstacles(n *v1.Node, allowStop bool) (against, outages []*v1.Reason) {
	if v.inPlace() {
		return v.obstaclesInPlace(n, allowStop)
	}
	if why := cmp.Or(unreachable(n), v.unsuited(n), stop.WouldNotReturn(n, v.cluster.Topology, v.cluster.Nodes)); why != nil {
		return []*v1.Reason{why}, nil
	}
	answer, _ := v.site.Check(stop.Question{Nodes: []string{n.GetId()}, Drain: true, HostsStay: v.hostsStay(), AllowStop: allowStop}) // n is registered
	return asApplyNamesThem(answer.Against), append(stop.Outages(answer.Notes), stop.GivenUp(answer.Warnings)...)
}

// asApplyNamesThem gives the reason about the quorum the code with which Apply refuses a grant.
func asApplyNamesThem(against []*v1.Reason) []*v1.Reason {
	for _, why := range stop.Only(against, reasons.StopBreaksQuorum) {
		why.Code = reasons.HostNeededForQuorum
	}
	return against
}

// unreachable returns why the agent of a node carries out no changes now, or nil.
func unreachable(n *v1.Node) *v1.Reason {
	code := eligible.AgentBlocks(n)
	switch n.GetState() {
	case v1.NodeState_NODE_STATE_DOWN:
		code = eligible.Down
	case v1.NodeState_NODE_STATE_SUSPECT:
		code = eligible.Suspect
	}
	if code == eligible.Yes {
		return nil
	}
	return eligible.NodeReason(code, n)
}

// externalDriver is the driver of a daemon that its agent never starts or stops.
const externalDriver = "external"

// unsuited returns why the work is not possible with a node's agent or settings, or nil.
func (v *maintenanceView) unsuited(n *v1.Node) *v1.Reason {
	switch work := v.m.GetSettings().GetWork(); {
	case work == maintenance.Reboot && n.GetBootId() == "":
		return reasons.New(reasons.NoBootID)
	case work == maintenance.Restart:
		if c := slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetDriver, externalDriver); c != nil {
			return reasons.New(reasons.DaemonIsExternal, "service", c.GetName())
		}
		// A command may repair a daemon that has failed already. A mere restart cannot.
		if why := stop.NotStarting(n, func(service string) bool { return node.Assignment(n, service) != nil }); why != nil {
			return why
		}
	}
	for _, a := range n.GetAssignments() {
		if n.GetSettings().GetCordoned() && !v.inPlace() {
			return reasons.New(reasons.CordonLosesServices, "node", n.GetId())
		}
		if why := freeze.ForbiddenByNode(n, &v1.Move{Node: n.GetId(), Service: a.GetService(), Action: v1.Action_ACTION_DRAIN}); why != nil {
			return why
		}
	}
	return nil
}

// expected estimates how long a node takes, without the caller's work: its drain, its start and the bake.
func (v *maintenanceView) expected(n *v1.Node) time.Duration {
	if v.inPlace() {
		return rollout.ExpectedStart + v.m.GetSettings().GetBakeDuration().AsDuration()
	}
	drain := time.Duration(n.GetUserGroups()) * expectedGroupMove
	for _, a := range n.GetAssignments() {
		move := &v1.Move{Node: n.GetId(), Service: a.GetService(), Action: v1.Action_ACTION_DRAIN}
		drain = max(drain, rollout.ExpectedDrain(n, effect.Assignment(n, a, move, effect.At{Now: v.now, Topology: v.cluster.Topology})))
	}
	if limit := v.m.GetSettings().GetDrainTimeout(); limit != nil {
		drain = min(drain, limit.AsDuration())
	}
	start := max(rollout.ExpectedStart, node.StartDuration(node.SlowestStart(n)))
	// The next drain also waits until balancers use this node again.
	return drain + start + max(v.m.GetSettings().GetBakeDuration().AsDuration(), v.cluster.Topology.GetPolicy().GetDrainDelay().AsDuration())
}

// expectedGroupMove is the share of one group of users in the time of its batch.
const expectedGroupMove = 500 * time.Millisecond

// readyWithin is how long an undrained node may take to become ready, beyond the time that its start is known to need.
const readyWithin = 5 * time.Minute

// usersOvertime returns how long a drain may pass the operator's deadline for Dovecot's users. The last
// ones only begin to move at that time.
func (v *maintenanceView) usersOvertime(n *v1.Node) time.Duration {
	hasUsers := n.GetUserGroups() > 0 || usergroup.On(node.Users(n).GetGrouping())
	if !hasUsers || v.m.GetSettings().GetDrainTimeout() == nil {
		return 0
	}
	return usersMoveWithin
}

// limit returns how long a node may stay in a phase. It is 0 for the caller's work.
func (v *maintenanceView) limit(phase v1.MaintenancePhase, n *v1.Node) time.Duration {
	settings, users := v.m.GetSettings(), min(time.Duration(n.GetUserGroups()), 1)*usersMoveWithin
	switch {
	case phase == maintenance.Baking && maintenance.Undoes(maintenance.Find(v.m, n.GetId())):
		return undoneWithin + node.StartDuration(node.SlowestStart(n)) + settings.GetBakeDuration().AsDuration()
	case phase == maintenance.Baking && v.inPlace():
		return readyInPlaceWithin + node.StartDuration(node.SlowestStart(n)) + settings.GetBakeDuration().AsDuration()
	case phase == maintenance.Baking:
		return readyWithin + node.StartDuration(node.SlowestStart(n)) + settings.GetBakeDuration().AsDuration()
	case phase == maintenance.Returning, phase == maintenance.Working && settings.GetWork() == maintenance.Restart:
		return settings.GetReturnTimeout().AsDuration()
	case phase != maintenance.Draining, v.inPlace():
		return 0
	case settings.GetDrainTimeout() != nil:
		return settings.GetDrainTimeout().AsDuration() + rollout.StopGrace
	}
	sessions := users
	for _, s := range v.cluster.Topology.GetServices() {
		if node.Claim(n, s.GetName()) != nil {
			sessions = max(sessions, s.GetDrainTimeout().AsDuration())
		}
	}
	if v.cluster.Topology.GetDns() != nil {
		sessions += effect.MaxDNSWait
	}
	// The replacements start first, on any node.
	return 2*node.LongestLimit(v.cluster.Nodes) + v.cluster.Topology.GetPolicy().GetDrainDelay().AsDuration() + sessions + rollout.StopGrace
}
