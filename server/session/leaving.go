package session

import (
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/internal/maintenance"
	v1 "roster/proto/roster/v1"
)

// laterDrains are the drains that the rollout or the maintenance in progress has not begun yet. They are never
// changed.
type laterDrains struct{ of map[nodeService]bool }

type nodeService struct{ node, service string }

func (d *laterDrains) has(node, service string) bool { return d.of[nodeService{node, service}] }

// drainsAfter plans the rest of the rollout of a state. It returns nil if no drain is left. The
// plan leaves out moves that are held, so a pause or a freeze gives a node its weight back. It
// uses the time of the last entry, so that all members agree.
func drainsAfter(state *fsm.State) *laterDrains {
	cluster := planner.Cluster(state, state.Effective(), state.Time())
	target, err := placement.Place(cluster.Placement(cluster.Topology))
	if err != nil {
		return nil // the leader makes no move either
	}
	plan, _ := rollout.Forward(cluster.Rollout(cluster.Topology, target))
	later := make(map[nodeService]bool)
	for _, m := range rollout.PlanMoves(plan) {
		if m.GetAction() == v1.Action_ACTION_DRAIN {
			later[nodeService{m.GetNode(), m.GetService()}] = true
		}
	}
	if m := state.Maintenance(); m.GetState() == maintenance.Running {
		for _, id := range maintenance.In(m, maintenance.Pending) {
			n := state.Node(id)
			for _, a := range n.GetAssignments() {
				if freeze.MaintenanceHold(state.SafeMode(), state.Freezes(), n, state.Time()) == nil {
					later[nodeService{id, a.GetService()}] = true
				}
			}
		}
	}
	if len(later) == 0 {
		return nil
	}
	return &laterDrains{later}
}

// rollsOut reports whether an order is open, a maintenance runs or a service drains, and an agent can
// tell balancers its weight. Otherwise a member does not spend time on a plan.
func rollsOut(state *fsm.State, nodes []*v1.Node) bool {
	tells := slices.ContainsFunc(nodes, func(n *v1.Node) bool { return n.GetClaims().GetBalancerAddress() != "" })
	return tells && state.Effective() != nil && (state.RolloutOrder().GetOpen() || state.Maintenance().GetState() == maintenance.Running || slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_DRAINING })
	}))
}

// drainsCache has the later drains of a recent state. A plan for a large cluster takes seconds,
// and no acknowledgement may wait that long. So it is made in the background.
type drainsCache struct {
	mu     sync.Mutex
	drains *laterDrains
	index  uint64
	plans  bool
	until  time.Time
}

// of returns the newest result, and begins the next plan if the state has changed.
func (c *drainsCache) of(state *fsm.State) *laterDrains {
	c.mu.Lock()
	defer c.mu.Unlock()
	if began := time.Now(); c.index != state.LoopIndex() && !c.plans && !began.Before(c.until) {
		c.index, c.plans = state.LoopIndex(), true
		go func() { // it only computes, so nothing needs to wait for it
			var drains *laterDrains
			if rollsOut(state, state.Nodes()) {
				drains = drainsAfter(state)
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			c.drains, c.plans, c.until = drains, false, time.Now().Add(countsPause*time.Since(began))
		}()
	}
	return c.drains
}
