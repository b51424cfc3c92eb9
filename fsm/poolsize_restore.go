package fsm

import (
	"slices"

	"roster/fsm/poolsize"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// rejoinScaled makes the pools with `scale` begin with the nodes that serve, since the sizes in a
// snapshot belong to an earlier load. n is a node that was restored, and runs services for which
// the snapshot gives it no slot. It gets a slot in the pool whose services it runs, and loses its
// slot in one whose services it does not run. If the restore has undrained n or a service of it, its
// slots count beside those of its replacements. The caller stores n.
func (d *draft) rejoinScaled(n *v1.Node, undrained bool) {
	sizes := slices.Clone(d.sizes)
	others := slice.Filter(d.nodes.list(), func(o *v1.Node) bool { return o.GetId() != n.GetId() })
	// A drained node keeps its slot until its replacement is ready. A pool does not grow for both.
	staying := slice.Filter(others, func(o *v1.Node) bool { return o.GetSettings().GetDrain() == nil })
	for i, old := range sizes {
		pool, size := d.pool(old.GetPool()), old.GetSize()
		grown := max(size, poolsize.Members(staying, pool.GetName())+1)
		switch {
		case hasLeft(n, pool):
			d.takeSlot(n, pool)
			size = min(size, poolsize.Members(others, pool.GetName()))
		case undrained && poolsize.Members([]*v1.Node{n}, pool.GetName()) > 0:
			size = grown
		case hasJoined(n, pool):
			d.giveSlot(n, pool)
			size = grown
		}
		if size = poolsize.Within(d.effective, pool, size); size != old.GetSize() {
			sizes[i] = d.setSize(&v1.PoolSize{Pool: pool.GetName(), Size: size, Reason: reasons.New(reasons.SizeAtRestore)})
		}
	}
	d.sizes = sizes
}

func runs(n *v1.Node, service string) bool {
	state := node.Report(n, service).GetState()
	return state == v1.ServiceState_SERVICE_STATE_SERVING || state == v1.ServiceState_SERVICE_STATE_STARTING
}

// hasJoined reports whether a node runs all services of a pool that selects it, and one of them
// has no pool yet or stands in for this one.
func hasJoined(n *v1.Node, pool *v1.Pool) (joined bool) {
	for _, service := range pool.GetServices() {
		a := node.Assignment(n, service)
		exists := runs(n, service) || node.StillRuns(n, service) // the restored set ends a later drain
		if a.GetWanted() != v1.Wanted_WANTED_SERVING || !exists {
			return false
		}
		joined = joined || a.GetPool() == "" || a.GetStandIn() && a.GetPool() == pool.GetName()
	}
	return joined && n.GetSettings().GetDrain() == nil && poolsize.Selects(pool)(n)
}

// hasLeft reports whether a node has a slot in a pool, and its agent has stopped all services of it.
func hasLeft(n *v1.Node, pool *v1.Pool) bool {
	return poolsize.Members([]*v1.Node{n}, pool.GetName()) > 0 && !slices.ContainsFunc(pool.GetServices(), func(service string) bool {
		return node.Report(n, service).GetState() != v1.ServiceState_SERVICE_STATE_STOPPED
	})
}

func (d *draft) giveSlot(n *v1.Node, pool *v1.Pool) {
	for i, a := range n.GetAssignments() {
		if slices.Contains(pool.GetServices(), a.GetService()) {
			a = node.CopyAssignment(a)
			a.Pool, a.StandIn = pool.GetName(), false
			d.emitMirrored(n, a, EventAssignmentPool)
			n.Assignments[i] = a
		}
	}
}

func (d *draft) takeSlot(n *v1.Node, pool *v1.Pool) {
	var kept []*v1.Assignment
	for _, a := range n.GetAssignments() {
		if a.GetPool() == pool.GetName() {
			d.emitMirrored(n, a, EventAssignmentStop)
		} else {
			kept = append(kept, a)
		}
	}
	n.Assignments = kept
	if d.since(schema.Fourth) {
		d.forgetApprovedMoves(n.GetId(), pool.GetName())
	}
}
