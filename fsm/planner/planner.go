// Package planner builds the input for planning from the replicated state: a
// [whatif.Cluster]. It also compares the five models for such a cluster.
//
// The leader's loop, status, plans and what-if queries use this package. The state machine
// must not use it, because a change to the planner must not change the result of an entry.
// Begin reading at [Cluster].
package planner

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	v1 "roster/proto/roster/v1"
)

// Cluster returns the cluster that a state describes, ready for planning. effective is the
// topology in force with all defaults filled in; callers may change its durations. The
// state does not know which members vote, so the caller must add this information.
func Cluster(s *fsm.State, effective *v1.Topology, now time.Time) *whatif.Cluster {
	order := s.RolloutOrder()
	c := &whatif.Cluster{
		Topology: effective, Written: s.Topology().GetTopology(), Nodes: s.Nodes(), Floors: s.Floors(), Members: s.Members(), Now: now, Override: s.SafeModeOverride(),
		Restraints: rollout.Restraints{Freezes: s.Freezes(), SafeMode: s.SafeMode(), Approvals: s.Approvals(), Open: order.GetOpen()},
		Revision:   s.Topology().GetRevision(), PlanningIndex: s.PlanningIndex(), Sizes: s.PoolSizes(), Former: s.FormerPlaces(),
		StoreOrder: s.StoreOrder(),
		UserTables: s.UserTables(), Epoch: s.Cluster().GetEpoch(), RolledBack: s.Topology().GetRollbackOf() != 0, Schema: s.Cluster().GetSchema(),
		Kept: func(revision uint64) *v1.Topology {
			if old := s.Revision(revision); old != nil {
				return topology.EffectiveOf(old)
			}
			return nil
		},
	}
	if order.GetOpen() {
		c.Restraints.Pause, c.Restraints.Canary, c.Restraints.AllowBelowFloor = order.GetPause(), order.GetCanary(), order.GetAllowBelowFloor()
		c.Restraints.From, c.Restraints.Ordered = order.GetFromRevision(), order.GetNodes()
		if order.GetAborting() {
			c.Prefer = order.GetStartSlots()
		}
	}
	c.Prefer = slices.Concat(c.Prefer, s.SlotsForBakes())
	return c
}

// Proposed returns the plans that Roster would carry out if the policy allowed it; see
// whatif.Cluster.Proposed. The result depends only on the state and the time, so every
// member proposes the same plans.
func Proposed(s *fsm.State, now time.Time) []*v1.ProposedPlan {
	if !AsksOperator(s.Effective().GetPolicy()) {
		return nil
	}
	c := Cluster(s, s.Effective(), now)
	target, err := placement.Place(c.Placement(c.Topology))
	if err != nil {
		return nil
	}
	return c.Proposed(target)
}

// AsksOperator reports whether a policy leaves repairs or rebalancing to the operator.
func AsksOperator(p *v1.Policy) bool {
	return slices.ContainsFunc([]v1.Automation{p.GetRepair(), p.GetRebalance()}, func(a v1.Automation) bool {
		return a == v1.Automation_AUTOMATION_APPROVE || a == v1.Automation_AUTOMATION_OFF
	})
}
