package whatif

import (
	"cmp"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/floor"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Placement returns the input for placement.Place. If the topology is not in force yet, the
// view has the floors that would be in force right after applying it.
func (c *Cluster) Placement(effective *v1.Topology) placement.View {
	nodes := c.nodesWith(func(n *v1.Node, service string) bool { return asksFor(effective, n, service) })
	v := placement.View{
		Topology: effective, Nodes: nodes, Now: c.Now, Floors: map[string]uint32{}, Frozen: freeze.FrozenPlaces(c.Restraints.Freezes, c.Now),
		Sizes: c.SizesUnder(effective),
	}
	if effective == c.Topology {
		v.Prefer, v.OrderHeld = c.Prefer, c.Restraints.HoldsOrder()
	} else {
		v.OrderHeld = c.beginsWithCanary(effective)
	}
	for _, f := range c.floorsUnder(effective) {
		if len(f.GetWhere()) == 0 {
			v.Floors[f.GetService()] = f.GetFloor()
			continue
		}
		if f.GetFloor() > 0 {
			v.Parts = append(v.Parts, placement.Part{Service: f.GetService(), Where: f.GetWhere(), Min: f.GetFloor()})
		}
	}
	return v
}

func (c *Cluster) place(effective *v1.Topology) (*placement.Target, error) {
	return placement.Place(c.Placement(effective))
}

// Rollout returns the input from which package rollout decides the next moves.
//
// If the topology is not in force yet, the view assumes that the operator applies it now.
// The new rollout needs no approval, and does not keep the pause, canary or consent of the
// previous rollout. It begins with a canary if the policy asks for one, except for the
// cluster's first topology.
func (c *Cluster) Rollout(effective *v1.Topology, target *placement.Target) rollout.View {
	nodes := c.nodesWith(func(n *v1.Node, service string) bool { return target.Wanted(effective)[n.GetId()][service] != "" })
	v := rollout.View{
		Now: c.Now, Schema: c.Schema, Topology: effective, Target: target, Nodes: nodes, Floors: c.floorsUnder(effective), Restraints: c.Restraints,
	}
	v.Kept = func(revision uint64) *v1.Topology {
		if revision == c.Revision || c.Kept == nil {
			return c.Topology
		}
		return c.Kept(revision)
	}
	v.Retarget = func(nodes []*v1.Node, floors map[string]*storev1.FloorInForce) *placement.Target {
		then := *c
		then.Topology, then.Nodes, then.Floors, then.Sizes = effective, nodes, floors, c.SizesUnder(effective)
		if effective != c.Topology {
			then.Prefer = nil
		}
		again, err := then.place(effective)
		if err != nil {
			return target // keep the target from before
		}
		return again
	}
	if effective == c.Topology {
		v.Revision = c.Revision
		return v
	}
	v.Restraints.Open, v.Restraints.Pause, v.Restraints.Canary, v.Restraints.AllowBelowFloor = true, nil, nil, false
	v.Restraints.Ordered = nil
	if c.beginsWithCanary(effective) {
		v.Restraints.Canary, v.Restraints.From = &v1.Canary{StartTime: timestamppb.New(c.Now)}, cmp.Or(c.Restraints.From, c.Revision)
	}
	return v
}

// beginsWithCanary reports whether the rollout of a planned topology would have a canary.
func (c *Cluster) beginsWithCanary(effective *v1.Topology) bool {
	return c.Topology != nil && effective.GetPolicy().GetRollout().GetCanary() > 0
}

// floorsUnder returns the floors in force under a topology. If it is only
// planned, these are the floors right after applying it.
func (c *Cluster) floorsUnder(effective *v1.Topology) map[string]*storev1.FloorInForce {
	if effective == c.Topology {
		return c.Floors
	}
	return floor.Under(c.Floors, effective, c.Nodes)
}
