package placement

import (
	"roster/fsm/eligible"
	"roster/fsm/solver"
	"roster/internal/slice"
)

// choice is the input for choosing the members of a group of pools. It has everything
// that the cost of a solution depends on.
type choice struct {
	*cluster
	group    []int     // the pools whose members are chosen together
	openings []opening // by pool
	// keep is true if slots are open or lost. Members then keep their slots, even if the
	// spread is uneven; but see fillEmptyPlaces.
	keep bool
	// given reports, by node and then service, whether an earlier choice gives the service
	// to the node. It is nil for exclusive pools.
	given  []bool
	alone  []bool    // by service: earlier choices give it to exactly one node
	quotas [][]quota // by pool: members that floors over parts of the nodes need
	kept   [][]bool  // by pool: see findKept
	places partition
}

func (c *cluster) newChoice(group []int, openings []opening, keep bool, given []bool) *choice {
	x := &choice{cluster: c, group: group, openings: openings, keep: keep, given: given}
	x.alone = x.findAlone()
	x.quotas = x.nest(x.partFloors())
	x.places = x.findPlaces(x.quotas)
	x.kept = make([][]bool, len(c.pools))
	for _, k := range group {
		x.kept[k] = x.findKept(k)
	}
	return x
}

// cheapest returns the pool of every node, or noPool, for the choice with the lowest cost.
// It fills exactly the slots of the openings. ok is false if that is not possible.
func (x *choice) cheapest() (members []int, ok bool) {
	s := &solver.Choice{Places: len(x.places.samples)}
	for _, k := range x.group {
		s.Pools = append(s.Pools, solver.Pool{Size: x.openings[k].got, Areas: x.areas(k)})
	}
	s.Classes, s.Nodes = x.classify()
	members, ok = solver.Cheapest(s)
	for i, at := range members {
		if at != noPool {
			members[i] = x.group[at]
		}
	}
	return members, ok
}

// classify groups nodes into classes. The nodes of a class are in the same place and have
// the same cost in each pool. The result `of` has the class of each node.
func (x *choice) classify() (classes []solver.Class, of []int32) {
	p := partitionBy(len(x.nodes), x.signature)
	return slice.Map(p.samples, x.class), p.of
}

// class returns the class of a node. It numbers the pools by their index in x.group.
func (x *choice) class(i int) solver.Class {
	class := solver.Class{Place: int(x.places.of[i]), Now: solver.None}
	for at, k := range x.group {
		o := &x.openings[k]
		if o.refusals[i] != eligible.Yes {
			continue
		}
		class.Pools, class.Costs = append(class.Pools, at), append(class.Costs, x.memberCost(i, k))
		if o.hasSlot[i] && class.Now == solver.None {
			class.Now = at
		}
	}
	return class
}

// areas returns the groups of places in which the solver counts pool k's members to
// compute costs. Groups for spread keys come first. Groups for the pool's quotas follow.
func (x *choice) areas(k int) []solver.Areas {
	fitting := x.fitting(k, x.places)
	all, _ := x.spreadAreas(k, x.places, fitting)
	for at := range x.quotas[k] {
		all = append(all, x.quotas[k][at].areas(x.places.samples, fitting))
	}
	return all
}
