package replay

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// startTime is how long a service takes to become ready.
const startTime = 10 * time.Second

// cluster carries out the planner's moves. Each start succeeds, and each drain ends after drain_delay.
type cluster struct {
	*whatif.Cluster
	// target is the placement for the sizes in force, or nil after they changed.
	target *placement.Target
	// done is true if no moves are left.
	done bool
	// version rises when sizes or nodes change.
	version int64
	// The rest describes the ready nodes; a weight is a capacity divided by 100. ready has their weights by
	// pool. weights has the sums by service, and poolWeights by pool and service.
	ready       map[string][]float64
	weights     map[string]float64
	poolWeights map[[2]string]float64
	// moving has the pools in which a service starts or drains.
	moving map[string]bool
}

// newCluster copies a cluster. A replay has no operator, so every move counts as approved.
func newCluster(c *whatif.Cluster, now time.Time) *cluster {
	own := *c
	own.Now, own.Topology = now, proto.CloneOf(c.Topology)
	own.Topology.Policy.Rebalance, own.Topology.Policy.Repair = v1.Automation_AUTOMATION_AUTO, v1.Automation_AUTOMATION_AUTO
	return &cluster{Cluster: &own}
}

// advance finishes the moves whose time has come, and begins the next ones.
func (c *cluster) advance() error {
	changed := c.target == nil
	if changed {
		target, err := placement.Place(c.Placement(c.Topology))
		if err != nil {
			return fmt.Errorf("place the pools: %w", err)
		}
		c.target, c.done = target, false
	}
	if c.done {
		return nil
	}
	c.Nodes = slices.Clone(c.Nodes)
	changed = c.report() || changed
	for {
		step := rollout.Next(c.Rollout(c.Topology, c.target))
		c.Floors = floor.Advance(c.Floors, c.Topology, step.Parts, floor.CountServers(c.Nodes, c.Floors))
		if c.done = step.Done; !c.move(step.Moves) {
			break
		}
		changed = true
	}
	if changed {
		c.version++
		c.describe()
	}
	// A rollout that waits for no start or drain would wait for ever.
	c.done = c.done || len(c.moving) == 0
	return nil
}

func (c *cluster) move(moves []*v1.Move) (changed bool) {
	byNode := map[string][]*v1.Move{}
	for _, m := range moves {
		byNode[m.GetNode()] = append(byNode[m.GetNode()], m)
	}
	for i, before := range c.Nodes {
		if own := byNode[before.GetId()]; own != nil {
			c.Nodes[i], _ = effect.Moves(before, own, effect.At{Now: c.Now, Topology: c.Topology})
			if c.Nodes[i] != before {
				effect.Follow(before, c.Nodes[i], c.Now)
				changed = true
			}
		}
	}
	return changed
}

// report does what agents do.
func (c *cluster) report() (changed bool) {
	for i, before := range c.Nodes {
		for _, a := range before.GetAssignments() {
			state, takes, report := v1.ServiceState_SERVICE_STATE_SERVING, startTime, node.Report(before, a.GetService())
			since := a.GetChangeTime().AsTime()
			if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
				state, takes = v1.ServiceState_SERVICE_STATE_DRAINED, c.Topology.GetPolicy().GetDrainDelay().AsDuration()
			} else if report.GetState() == v1.ServiceState_SERVICE_STATE_STARTING { // its daemon restarts
				since = report.GetChangeTime().AsTime()
			}
			if report.GetState() == state || c.Now.Before(since.Add(takes)) {
				continue
			}
			after := node.Copy(c.Nodes[i])
			after.ReportedGeneration = after.GetGeneration()
			after.Reports = health.Assume(after, a.GetService(), state, timestamppb.New(c.Now))
			effect.Follow(c.Nodes[i], after, c.Now)
			c.Nodes[i], changed = after, true
		}
	}
	return changed
}

func (c *cluster) describe() {
	c.ready, c.weights, c.poolWeights, c.moving = map[string][]float64{}, map[string]float64{}, map[[2]string]float64{}, map[string]bool{}
	for _, n := range c.Nodes {
		weight := float64(max(1, n.GetCapacity())) / 100
		var pools []string
		for _, a := range n.GetAssignments() {
			if !health.Working(n, a.GetService()) {
				c.moving[a.GetPool()] = true
				continue
			}
			c.weights[a.GetService()] += weight
			c.poolWeights[[2]string{a.GetPool(), a.GetService()}] += weight
			if !slices.Contains(pools, a.GetPool()) {
				pools, c.ready[a.GetPool()] = append(pools, a.GetPool()), append(c.ready[a.GetPool()], weight)
			}
		}
	}
}
