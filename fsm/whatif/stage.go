package whatif

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/fsm/rollout"
	"roster/fsm/safemode"
	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// later returns the cluster after some time in which nothing happened.
func (c *Cluster) later(d time.Duration) *Cluster {
	l := *c
	l.Now = c.Now.Add(d)
	return &l
}

// withNodesDown returns the cluster after some nodes were marked down, with safe mode
// updated.
func (c *Cluster) withNodesDown(lost map[string]bool) *Cluster {
	return c.editNodes(lost, func(n *v1.Node) {
		if n.GetState() != v1.NodeState_NODE_STATE_DOWN {
			effect.Down(n, c.Now)
		}
	}).withSafeModeUpdated()
}

// withNodesUp returns the cluster after nodes that were down have returned. They serve
// all their assignments, because their agents kept the services
// running or started them again.
func (c *Cluster) withNodesUp(back map[string]bool) *Cluster {
	return c.editNodes(back, func(n *v1.Node) {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			effect.Returned(n, c.Now)
		}
	}).withSafeModeUpdated()
}

// editNodes returns the cluster with some nodes changed. edit gets a shallow copy of each.
func (c *Cluster) editNodes(ids map[string]bool, edit func(*v1.Node)) *Cluster {
	edited := *c
	edited.Nodes = slices.Clone(c.Nodes)
	for i, n := range c.Nodes {
		if ids[n.GetId()] {
			edited.Nodes[i] = node.Copy(n)
			edit(edited.Nodes[i])
		}
	}
	return &edited
}

// withSafeModeUpdated returns the cluster with safe mode updated by the guard.
func (c *Cluster) withSafeModeUpdated() *Cluster {
	down := map[string]bool{}
	for _, n := range c.Nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			down[n.GetId()] = true
		}
	}
	change := safemode.Decide(safemode.View{
		Nodes: c.Nodes, Silent: func(node string) bool { return down[node] },
		SafeMode: c.Restraints.SafeMode, Override: c.Override, Policy: c.Topology.GetPolicy(), Now: c.Now,
	})
	if change == nil {
		return c
	}
	j := *c
	j.Restraints.SafeMode = change.GetSafeMode()
	return &j
}

// actions has the waves that Roster makes at one moment, and why it cannot do more.
type actions struct {
	waves   []*v1.Wave
	waiting []*v1.Reason
	// longest is how long the waves take at most.
	longest time.Duration
}

// act makes all moves that Roster would make at this moment. It computes the
// target again after each rollout, until no more moves follow.
func (c *Cluster) act() (*Cluster, actions, error) {
	after, done := *c, actions{}
	for range maxRounds {
		target, err := after.place(after.Topology)
		if err != nil {
			return nil, actions{}, fmt.Errorf("place: %w", err)
		}
		plan, end := rollout.Forward(after.Rollout(after.Topology, target))
		done.waves = append(done.waves, plan.GetWaves()...)
		done.longest += plan.GetMaxDuration().AsDuration()
		done.waiting = slice.Map(plan.GetShortages(), (*v1.Shortage).GetReason)
		after.Nodes, after.Floors = end.Nodes, end.Floors
		if len(plan.GetWaves()) == 0 {
			break
		}
	}
	return &after, done, nil
}

// readyCounts returns the number of ready nodes for each floor, in the order of keys.
func readyCounts(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, keys []string) []uint32 {
	counts := floor.CountServers(nodes, floors)
	return slice.Map(keys, func(key string) uint32 { return counts[key] })
}

// floorKeys returns the keys of all floors that are in force or asked for,
// sorted.
func (c *Cluster) floorKeys() []string {
	return slice.Filter(slices.Sorted(maps.Keys(c.Floors)), func(key string) bool {
		return c.Floors[key].GetFloor() > 0 || c.Floors[key].GetTarget() > 0
	})
}

// serviceLosses returns the effect of a loss on each floor. The counts are in the order of keys.
func (c *Cluster) serviceLosses(keys []string, before, ready, recovered []uint32) (losses []*v1.ServiceLoss) {
	for i, key := range keys {
		f := c.Floors[key]
		losses = append(losses, &v1.ServiceLoss{
			Service: f.GetService(), Part: floor.PartName(f.GetWhere()),
			Before: before[i], Ready: ready[i], Recovered: recovered[i], Floor: f.GetFloor(),
		})
	}
	return losses
}
