package whatif

import (
	"slices"

	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/fsm/rollout"
	v1 "roster/proto/roster/v1"
)

// Review returns the parts of a plan that decide whether a topology may be applied: Needs,
// Notices, BelowFloor and Unkept. target is the placement of the topology. If mayBreakFloors is
// true, Review does not look for floors that break. The error is as for [Cluster.Plan].
func (c *Cluster) Review(effective *v1.Topology, target *placement.Target, mayBreakFloors bool) (*v1.Plan, error) {
	plan := &v1.Plan{}
	// Only a restart breaks a floor. A drain waits until enough other nodes are ready.
	if !mayBreakFloors && slices.ContainsFunc(c.Nodes, restartsServices) {
		view := c.Rollout(effective, target)
		if target.Steady(c.Placement(effective)) {
			view.Retarget = nil
		}
		plan.BelowFloor = rollout.Plan(view).GetBelowFloor()
	}
	return c.judged(plan, effective, target)
}

// judged adds the notices, needs and broken promises to a plan.
func (c *Cluster) judged(plan *v1.Plan, effective *v1.Topology, target *placement.Target) (*v1.Plan, error) {
	ofDNS, err := c.checkDNS(effective, target)
	if err != nil {
		return nil, err
	}
	plan.Notices, plan.Needs = append(c.notices(effective, target), ofDNS...), c.needs(effective, target, plan)
	if plan.Unkept, err = c.BrokenPromises(effective); err != nil {
		return nil, err
	}
	return plan, nil
}

func restartsServices(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return record.RestartDaemon(c) != "" })
}
