package leader

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Members tells a maintenance what the state does not know about the members. All names are ids.
type Members interface {
	// Leader returns the leader, or "".
	Leader() string
	Voters() []string
	// Unavailable returns those of the members that do not answer, or lack committed entries.
	Unavailable(ctx context.Context, members []string) []string
	// On returns the members that stop with the hosts of the nodes.
	On(ctx context.Context, state *fsm.State, nodes ...*v1.Node) []string
	// HandOver makes a member the leader.
	HandOver(ctx context.Context, member string) error
}

// Maintain advances the maintenance until ctx ends. It runs beside Run, because it waits for
// answers of members. It keeps nothing in memory, so a new leader continues at once.
func (l *Loop) Maintain(ctx context.Context, liveness *Liveness, members Members) error {
	var retry backoff
	for {
		began, changed := time.Now(), false
		if state := l.cfg.Machine.State(); maintenance.Active(state.Maintenance()) && !retry.waiting(began) {
			v := newMaintenanceView(ctx, state, l.cfg.Timings.Over(state.Effective()), members, l.cfg.Now())
			v.heard = func(n *v1.Node) bool { return liveness.HeardRecently(n.GetId(), n.GetInstance(), time.Now()) }
			v.heardSince = func(n *v1.Node, t time.Time) bool { return liveness.heardWithin(n, v.now.Sub(t), began) }
			switch c := v.next(); {
			case c == nil:
			case c.GetWaiting().GetCode() == reasons.LeadershipMoves && v.entry(c).GetWaiting().GetCode() == reasons.LeadershipMoves:
				retry.after(l.handOver(ctx, v, c), time.Now())
			default:
				changed = l.propose(ctx, &retry, fsm.Command(c))
			}
		}
		rest := 3 * time.Since(began)
		if !changed {
			rest = max(rest, l.cfg.Tick)
		}
		if !pause.For(ctx, min(rest, 10*l.cfg.Tick)) {
			return ctx.Err()
		}
	}
}

// handOver moves the leadership away from the host that is granted next. It prefers a member
// whose host is finished or takes no part, so that the leadership moves only once.
func (l *Loop) handOver(ctx context.Context, v *maintenanceView, c *storev1.AdvanceMaintenance) bool {
	facts := v.facts(v.state.Node(c.GetNode()))
	later := v.on(v.nodes(maintenance.In(v.m, maintenance.Pending))...)
	best := ""
	for _, id := range facts.GetVoters() {
		if !slices.Contains(slices.Concat(facts.GetOnHost(), facts.GetOnDrained(), facts.GetUnavailable()), id) && (best == "" || slices.Contains(later, best)) {
			best = id
		}
	}
	l.cfg.Logger.Info("handing over the leadership before the maintenance of this host", "node", c.GetNode(), "to", v.state.Member(best).GetName())
	limited, cancel := context.WithTimeout(ctx, proposalTimeout)
	defer cancel()
	err := v.members.HandOver(limited, best)
	if err != nil && ctx.Err() == nil {
		l.cfg.Logger.Warn("leadership was not handed over", "error", err)
	}
	return err == nil
}

// maintenanceView is the input of the decisions about a maintenance, at one moment.
type maintenanceView struct {
	state   *fsm.State
	m       *v1.Maintenance
	cluster *whatif.Cluster
	now     time.Time
	members Members
	// heard reports whether the leader has heard the agent of a node just now.
	heard func(*v1.Node) bool
	// heardSince reports whether it has done so since a moment of the cluster's time. Only Maintain sets it.
	heardSince func(*v1.Node, time.Time) bool
	// unavailable asks the members at most once. on returns the members on the hosts of nodes.
	unavailable func() []string
	on          func(...*v1.Node) []string
}

func newMaintenanceView(ctx context.Context, state *fsm.State, topology *v1.Topology, members Members, now time.Time) *maintenanceView {
	all := slice.Map(state.Members(), (*v1.Member).GetId)
	return &maintenanceView{
		state: state, m: state.Maintenance(), cluster: planner.Cluster(state, topology, now), now: now, members: members,
		heard:       func(*v1.Node) bool { return true },
		unavailable: sync.OnceValue(func() []string { return members.Unavailable(ctx, all) }),
		on:          func(nodes ...*v1.Node) []string { return members.On(ctx, state, nodes...) },
	}
}

func (v *maintenanceView) entry(c *storev1.AdvanceMaintenance) *v1.MaintenanceNode {
	return maintenance.Find(v.m, c.GetNode())
}

// nodes returns the records of those ids that are registered.
func (v *maintenanceView) nodes(ids []string) []*v1.Node {
	return slice.Filter(slice.Map(ids, v.state.Node), func(n *v1.Node) bool { return n != nil })
}

// memberName returns the name of a member, or its id if it has no name.
func (v *maintenanceView) memberName(id string) string {
	return cmp.Or(v.state.Member(id).GetName(), id)
}

// drained returns the drained nodes other than n.
func (v *maintenanceView) drained(n *v1.Node) []*v1.Node {
	return slices.DeleteFunc(slices.Clone(v.cluster.Nodes), func(o *v1.Node) bool { return o.GetSettings().GetDrain() == nil || o.GetId() == n.GetId() })
}

// facts returns what the quorum rule needs to know for the work on a node.
func (v *maintenanceView) facts(n *v1.Node) *storev1.MemberFacts {
	facts := &storev1.MemberFacts{Voters: v.members.Voters()}
	if v.m.GetSettings().GetWork() == maintenance.Restart {
		return facts
	}
	if facts.OnHost = append(v.on(n), maintenance.MembersOf(v.m, n)...); len(facts.GetOnHost()) > 0 {
		facts.Unavailable = v.unavailable()
		facts.OnDrained = append(v.on(v.drained(n)...), maintenance.DrainedMembers(v.m, v.cluster.Nodes, n.GetId())...)
	}
	return facts
}
