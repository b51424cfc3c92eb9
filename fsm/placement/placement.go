// Package placement chooses which nodes serve what. It computes the size and the members
// of each pool, the stand-ins for lost nodes, and the slots and floors that the
// registered nodes cannot fill, each with its reason.
//
// The package owns this target. It must not know the moves that reach it; package rollout
// plans them. Placement is pure: the time is an argument, and equal views give equal
// targets for any order of the nodes. It never changes the messages in a view. It keeps
// no state, so all functions are safe for concurrent use.
//
// Begin reading at [Place]. It works in stages. Each stage takes values and returns new ones:
//
//  1. newCluster reads the whole view once (cluster.go), and finds out which nodes
//     may not be members of which pools (refusals.go). A cluster never changes.
//  2. chooseMembers (members.go) begins with the sizes of the pools. They follow from a
//     formula over the registered nodes, up or down (sizes.go). Then fill finds how many of
//     these slots the available nodes can fill at the same time (fill.go). If there are too
//     few nodes, members keep their slots (fill_keeping.go). The cheapest choice of nodes for
//     exactly these slots wins (choice.go). Pools that share nodes come last (shared.go).
//  3. findLosses finds what the members cannot serve (losses.go). Then keepNeeded,
//     replaceMembers and coverFloors each return a longer list of stand-ins (standins_*.go).
//  4. target turns the numbers back into names (target.go).
//
// The files reasons_*.go write the reasons. [Explain], [Conflicts] and [EmptyPlaces] answer further
// questions. Package solver does the arithmetic of stage 2. In all files, i is the number of a
// node and k the number of a pool.
//
// Inside this package, a "member" of a pool is a node with a slot in it. Texts for users
// say "node", because a member is a server of the control plane there.
//
// docs/develop/extending.md says how to add a rule, or a field of a node that a rule reads.
//
// Other packages rely on a property of the costs. A move towards the target lowers the
// cost of the target by at least as much as the cost of any other choice, and no two
// choices cost the same. So Place returns the same target again in the middle of a
// rollout and after it.
package placement

import (
	"time"

	v1 "roster/proto/roster/v1"
)

// View is the input of a placement.
type View struct {
	// The topology with all defaults filled in (topology.Effective). If it is nil, no node
	// gets a slot.
	Topology *v1.Topology
	// All registered nodes, in any order.
	Nodes []*v1.Node
	// The leader's time. If it is zero, timeouts such as replace_after never expire.
	Now time.Time
	// Floors in force over all nodes, by service. A service without an entry has no
	// floor.
	Floors map[string]uint32
	// Floors in force over parts of the nodes, in any order.
	Parts []Part
	// Prefer has the slots that nodes should get back: from before a rollout that is being
	// aborted, or from before the drain of a maintenance.
	Prefer []*v1.Slot
	// Frozen reports whether a freeze covers a node. A frozen node keeps its services
	// and gets no new ones. nil: no node is frozen.
	Frozen func(*v1.Node) bool
	// OrderHeld is true while a rollout is paused or in its canary phase. A service that never
	// was ready on a member then gets no stand-in, and does not cost the member its slot.
	OrderHeld bool
	// Sizes in force of the pools with `scale`. A pool without one has its smallest size.
	Sizes []*v1.PoolSize
}

// Part is a floor over a part of the nodes.
type Part struct {
	Service string
	// Only nodes with these labels count. `region`, `zone` and `id` are labels too.
	Where map[string]*v1.LabelValues
	Min   uint32
}

// Target is the result of a placement.
type Target struct {
	// Members of every pool: pools in the order of the file, nodes in the order of
	// Compare.
	Slots []*v1.Slot
	// One entry per pool, in the order of the file.
	Sizes []PoolSize
	// Slots and floors that the registered nodes cannot fill, in the order of the file.
	Shortages []*v1.Shortage
	// Services that nodes run without a slot, in place of lost ones: by node, then
	// service.
	StandIns []*v1.StandIn
}

// PoolSize has the number of members that a pool should have, and that it gets.
type PoolSize struct {
	Pool string
	// Wanted follows from the topology and all registered nodes, even if they are down.
	Wanted uint32
	// Got is the number of its slots that are filled.
	Got uint32
	// Open is true if the pool grows with the number of nodes: its size is a weight or
	// `all`.
	Open bool
}

// Place computes the target for a view. It returns an error if no set of nodes could
// ever fill the topology. If only the registered nodes are too few, the target has
// shortages instead.
func Place(v View) (*Target, error) {
	c, err := newCluster(v)
	if err != nil {
		return nil, err
	}
	m := c.chooseMembers()
	return m.withStandIns(), nil
}

// withStandIns chooses the stand-ins, and returns the whole target. Existing stand-ins stay
// until their pool is complete again. Each lost member gets a stand-in while there are nodes
// without an exclusive slot. If a service is still below its floor, nodes of other pools take
// it over. If that is not enough either, there is a shortage.
func (m *membership) withStandIns() *Target {
	l := m.findLosses()
	kept, failing := l.keepNeeded()
	replaced := l.replaceMembers(kept, failing)
	all, shortages := l.coverFloors(replaced, failing)
	t := m.target()
	t.StandIns = m.standInMessages(all)
	t.Shortages = append(t.Shortages, m.addFloorsAboveSlots(shortages, t, all)...)
	return t
}
