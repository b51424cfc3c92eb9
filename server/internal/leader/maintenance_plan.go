package leader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/eligible"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// PlanMaintenance returns the order of the nodes, the longest time, and what is against a start.
// settings must have all defaults, and topology is the one in force.
func PlanMaintenance(ctx context.Context, state *fsm.State, topology *v1.Topology, members Members, nodes []*v1.Node, settings *v1.MaintenanceSettings, now time.Time) *v1.PlanMaintenanceResponse {
	v := newMaintenanceView(ctx, state, topology, members, now)
	plan := &v1.PlanMaintenanceResponse{Settings: settings, Index: state.Index()}
	if maintenance.Active(v.m) {
		plan.Obstacles = append(plan.Obstacles, reasons.New(reasons.MaintenanceActive, "actor", v.m.GetActor()))
		return plan
	}
	v.m = &v1.Maintenance{Settings: settings}
	// Nodes that are drained go first, since they have no clients. The leader's host goes last, so
	// that the leadership moves only once.
	rank, leader := map[*v1.Node]int{}, members.Leader()
	for _, n := range nodes {
		if n.GetSettings().GetDrain() != nil {
			rank[n] = -1
		} else if settings.GetWork() != maintenance.Restart && slices.Contains(v.on(n), leader) {
			rank[n] = 1
		}
	}
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b *v1.Node) int {
		return cmp.Or(cmp.Compare(rank[a], rank[b]), placement.Compare(a.GetId(), b.GetId()))
	})
	// An aborted maintenance may have left nodes drained. The others are judged as if those were back.
	comesBack := func(n *v1.Node) bool { return n.GetSettings().GetDrain().GetMaintenance() != 0 && rank[n] < 0 }
	after := v.withUndrained(comesBack)
	var longest time.Duration
	for _, n := range nodes {
		judge := after
		if comesBack(n) {
			judge = v
		}
		if why := judge.obstacles(n); len(why) > 0 {
			plan.Obstacles = append(plan.Obstacles, reasons.With(reasons.New(reasons.NodeNotTaken, "node", n.GetId()), why...))
		}
		onHost := slices.Compact(slices.Sorted(slices.Values(v.facts(n).GetOnHost())))
		if names := slice.Map(onHost, v.memberName); len(names) > 0 {
			plan.Notices = append(plan.Notices, reasons.New(reasons.MemberOnHost, "node", n.GetId(), "members", reasons.List(names)))
		}
		if why := v.hold(n); why != nil && !slices.Contains(reasons.Keys(plan.GetNotices()), reasons.Key(why)) {
			plan.Notices = append(plan.Notices, why)
		}
		plan.Nodes = append(plan.Nodes, n.GetId())
		longest += v.limit(maintenance.Draining, n) + v.limit(maintenance.Working, n) + v.limit(maintenance.Returning, n) + v.limit(maintenance.Baking, n)
		longest = min(longest, 100*365*24*time.Hour) // it must not overflow
	}
	plan.LongestDuration = durationpb.New(longest)
	return plan
}

// withUndrained returns the view of a cluster in which some nodes are no longer drained.
func (v *maintenanceView) withUndrained(undrains func(*v1.Node) bool) *maintenanceView {
	view, cluster := *v, *v.cluster
	view.cluster, cluster.Nodes = &cluster, slices.Clone(cluster.Nodes)
	for i, n := range cluster.Nodes {
		if undrains(n) {
			cluster.Nodes[i] = withDrain(n, nil)
		}
	}
	return &view
}

func withDrain(n *v1.Node, drain *v1.NodeDrain) *v1.Node {
	n = record.Copy(n)
	n.Settings = &v1.NodeSettings{Cordoned: n.GetSettings().GetCordoned(), Drain: drain}
	return n
}

// hold returns the safe mode, freeze or pause that holds the maintenance of a node, or nil.
func (v *maintenanceView) hold(n *v1.Node) *v1.Reason {
	if p := v.cluster.Restraints.Pause; p != nil {
		return rollout.PauseReason(p)
	}
	return freeze.MaintenanceHold(v.state.SafeMode(), v.state.Freezes(), n, v.now)
}

// obstacles returns why a node cannot be drained and worked on now.
func (v *maintenanceView) obstacles(n *v1.Node) []*v1.Reason {
	if why := cmp.Or(unreachable(n), v.unsuited(n)); why != nil {
		return []*v1.Reason{why}
	}
	if only := whatif.OnlyOn(n); len(only) > 0 {
		return only
	}
	facts := v.facts(n)
	quorum := maintenance.Quorum{Members: v.state.Members(), Voters: facts.GetVoters(), Unavailable: facts.GetUnavailable(), Spoken: facts.GetOnDrained()}
	if why := quorum.Without(facts.GetOnHost()); why != nil {
		return []*v1.Reason{why}
	}
	return v.floorsAgainst(n)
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
	case work == maintenance.Restart && !record.KnowsMaintenance(n):
		return reasons.New(reasons.AgentsTooOld, "nodes", n.GetId(), "capability", "3")
	case work == maintenance.Restart:
		if c := slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetDriver, externalDriver); c != nil {
			return reasons.New(reasons.DaemonIsExternal, "service", c.GetName())
		}
	}
	for _, a := range n.GetAssignments() {
		if n.GetSettings().GetCordoned() {
			return reasons.New(reasons.CordonLosesServices, "node", n.GetId())
		}
		if why := freeze.ForbiddenByNode(n, &v1.Move{Node: n.GetId(), Service: a.GetService(), Action: v1.Action_ACTION_DRAIN}); why != nil {
			return why
		}
	}
	return nil
}

// floorsAgainst returns the floors that do not allow a node to stop together with the drained
// ones, even after other nodes have started its services.
func (v *maintenanceView) floorsAgainst(n *v1.Node) []*v1.Reason {
	stopping := []string{n.GetId()}
	for _, other := range v.drained(n) {
		if maintenance.Find(v.m, other.GetId()) != nil {
			stopping = append(stopping, other.GetId())
		}
	}
	operators := func(o *v1.Node) bool {
		return o.GetSettings().GetDrain() != nil && !slices.Contains(stopping, o.GetId())
	}
	// The only error is an unknown node.
	check, _ := whatif.CheckStop(v.cluster.Nodes, v.cluster.Floors, stopping, false)
	if check.OK && !slices.ContainsFunc(v.cluster.Nodes, func(o *v1.Node) bool { return operators(o) && len(o.GetAssignments()) > 0 }) || v.cluster.Topology == nil {
		return nil
	}
	c := *v.cluster
	c.Nodes, c.Restraints = slices.Clone(c.Nodes), rollout.Restraints{Open: true}
	for i, o := range c.Nodes {
		if o.GetId() == n.GetId() {
			c.Nodes[i] = withDrain(n, &v1.NodeDrain{CreateTime: timestamppb.New(v.now)})
		}
	}
	target, err := placement.Place(c.Placement(c.Topology))
	if err != nil {
		return []*v1.Reason{reasons.Quote(err.Error())}
	}
	_, end := rollout.Forward(c.Rollout(c.Topology, target))
	for _, o := range end.Nodes {
		if operators(o) && len(o.GetAssignments()) > 0 {
			stopping = append(stopping, o.GetId()) // the two drains would compete for the same floor
		}
	}
	if check, _ = whatif.CheckStop(end.Nodes, end.Floors, stopping, false); check.OK {
		return nil
	}
	return check.Reasons
}

// readyWithin is how long an undrained node may take to become ready.
const readyWithin = 5 * time.Minute

// limit returns how long a node may stay in a phase. It is 0 for the caller's work.
func (v *maintenanceView) limit(phase v1.MaintenancePhase, n *v1.Node) time.Duration {
	settings := v.m.GetSettings()
	switch {
	case phase == maintenance.Baking:
		return readyWithin + settings.GetBakeDuration().AsDuration()
	case phase == maintenance.Returning, phase == maintenance.Working && settings.GetWork() == maintenance.Restart:
		return settings.GetReturnTimeout().AsDuration()
	case phase != maintenance.Draining:
		return 0
	case settings.GetDrainTimeout() != nil:
		return settings.GetDrainTimeout().AsDuration() + rollout.StopGrace
	}
	var sessions time.Duration
	for _, s := range v.cluster.Topology.GetServices() {
		if record.Claim(n, s.GetName()) != nil {
			sessions = max(sessions, s.GetDrainTimeout().AsDuration())
		}
	}
	// The replacements start first.
	return 2*record.StartDeadline + v.cluster.Topology.GetPolicy().GetDrainDelay().AsDuration() + sessions + rollout.StopGrace
}
