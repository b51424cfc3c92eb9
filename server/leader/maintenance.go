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
	"roster/internal/diagnosis"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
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
// answers of members. A new leader continues from the state alone.
func (l *Loop) Maintain(ctx context.Context, liveness *Liveness, members Members) error {
	var retry backoff
	var returning map[string]time.Time
	for {
		began, changed := time.Now(), false
		state := l.cfg.Machine.State()
		returning = returningSince(returning, state.Maintenance(), began)
		if maintenance.Active(state.Maintenance()) && !retry.waiting(began) {
			v := newMaintenanceView(ctx, state, l.cfg.Timings.Over(state.Effective()), members, l.cfg.Now())
			v.heard = func(n *v1.Node) bool { return liveness.HeardRecently(n.GetId(), n.GetInstance(), time.Now()) }
			v.sinceWork = func(node string) time.Duration { return began.Sub(returning[node]) }
			v.heardWithin = func(n *v1.Node, d time.Duration) bool { return liveness.heardWithin(n, d, began) }
			switch c := v.next(); {
			case c == nil:
			case c.GetGiveBack() && state.RefuseNewerSchema(fsm.Command(c)) != nil: // only an abort undrains the node then
				changed = l.propose(ctx, &retry, fsm.Command(&storev1.AbortMaintenance{Reason: diagnosis.OneLine(reasons.Text(c.GetWaiting()), fsm.MaxText)}))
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

// returningSince returns when this leader first saw that the work on each node had ended. The time in
// the record would not do, since the wall clock may jump.
func returningSince(before map[string]time.Time, m *v1.Maintenance, now time.Time) map[string]time.Time {
	since := map[string]time.Time{}
	for _, id := range maintenance.In(m, maintenance.Returning) {
		since[id] = cmp.Or(before[id], now)
	}
	return since
}

// handOver moves the leadership away from the host that is granted next. It prefers a member
// whose host is finished or takes no part, so that the leadership moves only once.
func (l *Loop) handOver(ctx context.Context, v *maintenanceView, c *storev1.AdvanceMaintenance) bool {
	facts := v.facts(v.state.Node(c.GetNode()))
	later := v.site.On(v.nodes(maintenance.In(v.m, maintenance.Pending))...)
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
	// sinceWork returns how long ago the work on a returning node ended. Only Maintain sets it and heardWithin.
	sinceWork   func(node string) time.Duration
	heardWithin func(*v1.Node, time.Duration) bool
	// site asks the members at most once.
	site stop.Site
}

func newMaintenanceView(ctx context.Context, state *fsm.State, topology *v1.Topology, members Members, now time.Time) *maintenanceView {
	cluster := planner.Cluster(state, topology, now)
	return &maintenanceView{
		state: state, m: state.Maintenance(), cluster: cluster, now: now, members: members,
		heard: func(*v1.Node) bool { return true },
		site: stop.Site{
			Cluster: cluster, Maintenance: state.Maintenance(), Voters: members.Voters(),
			Unavailable: sync.OnceValue(func() []string { return members.Unavailable(ctx, slice.Map(state.Members(), (*v1.Member).GetId)) }),
			On:          func(nodes ...*v1.Node) []string { return members.On(ctx, state, nodes...) },
		},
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

// hostsStay reports whether the work stops only daemons.
func (v *maintenanceView) hostsStay() bool { return v.m.GetSettings().GetWork() == maintenance.Restart }

// facts returns what the quorum rule needs to know for the work on a node.
func (v *maintenanceView) facts(n *v1.Node) *storev1.MemberFacts {
	if v.hostsStay() {
		return &storev1.MemberFacts{Voters: v.site.Voters}
	}
	return v.site.Facts(n)
}
