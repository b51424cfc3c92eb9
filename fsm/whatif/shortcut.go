package whatif

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/eligible"
	"roster/fsm/floor"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// actFast does the same as act, but faster. If every move towards the target is
// certain to succeed, it returns the cluster at the target without deciding any
// waves.
func (c *Cluster) actFast() (*Cluster, error) {
	if c.restrained() {
		after, _, err := c.act()
		return after, err
	}
	target, err := c.place(c.Topology)
	if err != nil {
		return nil, err
	}
	if nodes, certain := c.reached(target); certain {
		after := *c
		after.Nodes = nodes
		if slices.ContainsFunc(c.Topology.GetServices(), func(s *v1.Service) bool { return len(s.GetFloors()) > 0 }) {
			parts := floor.PartFloors(c.Topology, target.Wanted(c.Topology), nodes)
			after.Floors = floor.Advance(c.Floors, c.Topology, parts, nil)
			after.Floors = floor.Advance(after.Floors, c.Topology, parts, floor.CountServers(nodes, after.Floors))
		}
		return &after, nil
	}
	after, _, err := c.act()
	return after, err
}

// restrained reports whether any condition may hold back a safe move.
func (c *Cluster) restrained() bool {
	r, policy := c.Restraints, c.Topology.GetPolicy()
	return r.SafeMode != nil || r.Pause != nil || r.Canary != nil || !isAutomatic(policy.GetRepair()) || !isAutomatic(policy.GetRebalance()) ||
		slices.ContainsFunc(r.Freezes, func(f *v1.Freeze) bool { return freeze.InForce(f, c.Now) })
}

func isAutomatic(a v1.Automation) bool {
	return a == v1.Automation_AUTOMATION_AUTO || a == v1.Automation_AUTOMATION_UNSPECIFIED
}

// reached returns the nodes as they are when the target is reached. certain is
// false if a service must end first, or if a start affects another service.
// Otherwise no floor, restart or agent can prevent the moves.
func (c *Cluster) reached(target *placement.Target) (nodes []*v1.Node, certain bool) {
	wanted, allStandIns := target.Wanted(c.Topology), target.StandInServices()
	at := effect.At{Now: c.Now, Topology: c.Topology, Revision: c.Revision}
	nodes = slices.Clone(c.Nodes)
	for i, n := range c.Nodes {
		slots, standIns := wanted[n.GetId()], allStandIns[n.GetId()]
		if !node.Live(n) {
			if !recordUnchanged(n, slots) {
				return nil, false
			}
			continue
		}
		moves, certain := movesToTarget(n, slots, standIns)
		if !certain {
			return nil, false
		}
		if len(moves) == 0 {
			continue
		}
		after, _ := effect.Moves(n, moves, at)
		for _, m := range moves {
			if m.GetAction() == v1.Action_ACTION_START {
				after.Reports = health.Assume(after, m.GetService(), v1.ServiceState_SERVICE_STATE_SERVING, timestamppb.New(c.Now))
			}
		}
		effect.Follow(n, after, c.Now)
		nodes[i] = after
	}
	return nodes, true
}

// movesToTarget lists the moves that give a live node its slots and stand-ins. certain
// is false if a service there must end or is not ready, or if a start affects
// another service.
func movesToTarget(n *v1.Node, slots, standIns map[string]string) (moves []*v1.Move, certain bool) {
	for _, a := range n.GetAssignments() {
		pool, isStandIn := slots[a.GetService()], false
		if pool == "" {
			pool, isStandIn = standIns[a.GetService()], true
		}
		if pool == "" || !node.CountsForFloor(n, a.GetService()) {
			return nil, false
		}
		if a.GetPool() != pool || a.GetStandIn() != isStandIn {
			moves = append(moves, &v1.Move{Node: n.GetId(), Service: a.GetService(), Pool: pool, StandIn: isStandIn, Action: v1.Action_ACTION_CHANGE_POOL})
		}
	}
	if len(standIns) == 0 && len(slots) == len(n.GetAssignments()) {
		return moves, true // the node has all services of its slots
	}
	for isStandIn, wanted := range map[bool]map[string]string{false: slots, true: standIns} {
		for service, pool := range wanted {
			if node.Assignment(n, service) != nil || isStandIn && slots[service] != "" {
				continue
			}
			if !startable(n, service) {
				return nil, false
			}
			moves = append(moves, &v1.Move{Node: n.GetId(), Service: service, Pool: pool, StandIn: isStandIn, Action: v1.Action_ACTION_START})
		}
	}
	return moves, true
}

// recordUnchanged reports whether the record of a node that is down needs no change.
func recordUnchanged(n *v1.Node, slots map[string]string) bool {
	return !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return !a.GetStandIn() && a.GetPool() != "" && slots[a.GetService()] != a.GetPool()
	})
}

// startable reports whether a service can start on a node at once, without
// restarting a daemon.
func startable(n *v1.Node, service string) bool {
	return eligible.OnNode(n) == eligible.Yes && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
		return c.GetName() == service && health.RestartDaemon(c) == ""
	})
}
