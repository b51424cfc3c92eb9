package backends

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/maintenance"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// drainsAfter returns the drains that the rollout or the maintenance has not begun yet, or nil. The
// plan leaves out moves that are held, so a pause or a freeze gives a node its weight back. It
// uses the time of the last entry, so that all members agree.
func drainsAfter(state *fsm.State) *whatif.Drains {
	cluster := planner.Cluster(state, state.Effective(), state.Time())
	target, err := placement.Place(cluster.Placement(cluster.Topology))
	if err != nil {
		return nil // the leader makes no move either
	}
	plan, _ := rollout.Forward(cluster.Rollout(cluster.Topology, target))
	later := whatif.DrainsOf(plan)
	if m := state.Maintenance(); m.GetState() == maintenance.Running && !maintenance.InPlace(m) {
		for _, id := range maintenance.In(m, maintenance.Pending) {
			n := state.Node(id)
			for _, a := range n.GetAssignments() {
				if freeze.MaintenanceHold(state.SafeMode(), state.Freezes(), n, state.Time()) == nil {
					later[[2]string{id, a.GetService()}] = true
				}
			}
		}
	}
	if len(later) == 0 {
		return nil
	}
	return &later
}

// alwaysPlansUpTo is the number of nodes up to which a plan costs little.
const alwaysPlansUpTo = 1000

// rollsOut reports whether an order is open, a maintenance runs or a service drains. In a large cluster,
// an agent must also be able to tell balancers its weight. Otherwise a member spends no time on a plan.
func rollsOut(state *fsm.State, nodes []*v1.Node) bool {
	tells := func(n *v1.Node) bool { return n.GetClaims().GetBalancerAddress() != "" }
	drains := func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_DRAINING })
	}
	return state.Effective() != nil && (len(nodes) <= alwaysPlansUpTo || slices.ContainsFunc(nodes, tells)) &&
		(state.RolloutOrder().GetOpen() || state.Maintenance().GetState() == maintenance.Running || slices.ContainsFunc(nodes, drains))
}

// planPause is the shortest time between two plans.
const planPause = 500 * time.Millisecond

// sendTime is how long a plan waits for each node, so that the sets of a wave go out first.
const sendTime = 200 * time.Microsecond

// waveTime returns how long other work waits for the sets of a wave.
func waveTime(state *fsm.State) time.Duration {
	return min(planPause, time.Duration(state.NodeCount())*sendTime)
}

// Run keeps the later drains current, until ctx ends. A plan for a large cluster takes seconds, and no
// answer may wait that long.
func (s *Source) Run(ctx context.Context, machine *fsm.Machine) error {
	var planned uint64
	for state := range machine.States(ctx) {
		if planned == state.LoopIndex() {
			continue
		}
		pause.For(ctx, waveTime(state))
		state = machine.State()
		began := time.Now()
		var later *whatif.Drains
		if planned = state.LoopIndex(); rollsOut(state, state.Nodes()) {
			later = drainsAfter(state)
		}
		s.leaving.Store(later)
		pause.For(ctx, max(planPause, restFactor*time.Since(began)))
	}
	return ctx.Err()
}
