package fsm

import (
	"slices"
	"time"

	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A drain gives the slots of a node to others. A node without a slot starts no daemon, so its bake would
// test nothing. So its entry keeps its pools, and the planner prefers it there while it bakes.

// SlotsForBakes returns the slots that the baking nodes of a maintenance had before their drains.
func (s *State) SlotsForBakes() (slots []*v1.Slot) {
	for _, e := range s.maintenance.GetNodes() {
		if e.GetPhase() != maintenance.Baking || e.GetFailure() != nil || !maintenance.Active(s.maintenance) {
			continue
		}
		for _, pool := range e.GetPools() {
			slots = append(slots, &v1.Slot{Pool: pool, Node: e.GetNode()})
		}
	}
	return slots
}

// notePools stores the pools of a node whose drain begins. One that is drained already keeps the pools
// that are known.
func (d *draft) notePools(e *v1.MaintenanceNode) {
	var pools []string
	for _, a := range d.nodes.get(e.GetNode()).GetAssignments() {
		if hasSlot(a) {
			pools = append(pools, a.GetPool())
		}
	}
	if len(pools) > 0 {
		slices.Sort(pools)
		e.Pools = slices.Compact(pools)
	}
}

func hasSlot(a *v1.Assignment) bool {
	return a.GetPool() != "" && !a.GetStandIn() && a.GetWanted() == v1.Wanted_WANTED_SERVING
}

// formerPools returns the pools of a node that the last maintenance has left drained.
func (d *draft) formerPools(n *v1.Node) []string {
	if !maintenance.OwnsDrain(n) {
		return nil
	}
	return slice.Find(d.maintenance.GetNodes(), (*v1.MaintenanceNode).GetNode, n.GetId()).GetPools()
}

// freeSlots makes stand-ins of the nodes that have replaced a node whose bake begins. They serve until it
// has been ready for return_after, and may replace the next node without ending a session. drain is the
// one that has just ended.
func (d *draft) freeSlots(e *v1.MaintenanceNode, drain *v1.NodeDrain) {
	n := d.nodes.get(e.GetNode())
	if n == nil || drain == nil || node.HasDrain(n) {
		return
	}
	since := slices.MinFunc([]time.Time{drain.GetCreateTime().AsTime(), d.maintenance.GetCreateTime().AsTime()}, time.Time.Compare)
	for _, pool := range e.GetPools() {
		mayReplace := func(id string, got time.Time) bool {
			return !got.Before(since) && !slices.Contains(maintenance.Find(d.maintenance, id).GetPools(), pool)
		}
		keepsSlot := slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return hasSlot(a) && a.GetPool() == pool })
		if replacement := d.newestReplacement(pool, mayReplace); replacement != nil && !keepsSlot {
			d.makeStandIn(replacement, pool, n.GetId())
		}
	}
}
