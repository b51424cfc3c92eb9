package whatif

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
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
	if err := c.checkMailboxes(effective, target); err != nil {
		return nil, err
	}
	ofUsers, err := c.checkUsers(effective, target)
	if err != nil {
		return nil, err
	}
	plan.Ends = c.ends(effective, target)
	plan.Notices, plan.Needs = slices.Concat(c.notices(effective, target), ofUsers, ofDNS), c.needs(effective, target, plan)
	if plan.Unkept, err = c.BrokenPromises(effective); err != nil {
		return nil, err
	}
	return plan, nil
}

// Contradicts reports whether the error of a plan is a fault of the topology, and not one of Roster.
func Contradicts(err error) bool {
	return errors.Is(err, placement.ErrImpossible) || errors.Is(err, ErrDNS) || errors.Is(err, ErrUsers) || errors.Is(err, ErrMailboxes)
}

func restartsServices(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return health.RestartDaemon(c) != "" })
}

// refuseNew returns faults as an error only for a new topology: the plan of the one in force must stay readable.
func (c *Cluster) refuseNew(effective *v1.Topology, kind error, faults, notices []*v1.Reason) ([]*v1.Reason, error) {
	if len(faults) == 0 || effective == c.Topology {
		return append(faults, notices...), nil
	}
	const named = 5
	return nil, fmt.Errorf("%w:\n  %s", kind, strings.Join(reasons.Texts(faults[:min(len(faults), named)]), "\n  "))
}

// assigned returns the nodes with other assignments. Each map has their pools by node and service.
func assigned(nodes []*v1.Node, wanted ...map[string]map[string]string) []*v1.Node {
	return slice.Map(nodes, func(n *v1.Node) *v1.Node {
		n = node.Copy(n)
		n.Assignments = nil
		for _, pools := range wanted {
			for _, service := range slices.Sorted(maps.Keys(pools[n.GetId()])) {
				n.Assignments = append(n.Assignments, &v1.Assignment{Service: service, Pool: pools[n.GetId()][service], Wanted: v1.Wanted_WANTED_SERVING})
			}
		}
		return n
	})
}
