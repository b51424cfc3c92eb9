package rollout

import (
	"slices"
	"time"

	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// checkMaxMoving checks that no pool has more moving nodes than max_moving allows. It makes
// two exceptions: a pool where no service is ready, and a pool that had as many moving
// nodes before.
func (c *cluster) checkMaxMoving(step Step, before map[string]map[string]bool, sizes map[string]int, held map[instance]bool) {
	c.t.Helper()
	moves, still := step.Moves, map[string]map[string]bool{}
	for _, h := range step.Held {
		// A held stop does not move a node.
		if h.Move.Action == v1.Action_ACTION_STOP {
			if still[h.Move.Node] == nil {
				still[h.Move.Node] = map[string]bool{}
			}
			still[h.Move.Node][h.Move.Service] = true
		}
	}
	started := map[string]bool{}
	for _, m := range moves {
		added := m.Action == v1.Action_ACTION_START && !held[instance{m.Node, m.Service}]
		for _, a := range c.node(m.Node).Assignments {
			started[a.Pool] = started[a.Pool] || added
		}
		if m.Action == v1.Action_ACTION_UNDRAIN || m.Action == v1.Action_ACTION_CHANGE_POOL || m.Action == v1.Action_ACTION_START && !added { // these moves never wait for others
			if before[m.Pool] == nil {
				before[m.Pool] = map[string]bool{}
			}
			before[m.Pool][m.Node] = true
		}
	}
	for pool, nodes := range c.movingNow(started, still) {
		for _, m := range moves {
			// Its drain was already counted for all pools that the stop affects.
			if m.Action == v1.Action_ACTION_STOP {
				delete(nodes, m.Node)
			}
		}
		limit := max(1, (sizes[pool]*int(c.top.Policy.MaxMoving.Value)+99)/100)
		if len(nodes) <= max(limit, len(before[pool])) || c.nowhereReady(pool) {
			continue
		}
		c.t.Fatalf("%s: %d nodes move in pool %s of %d, at most %d may\n%s", write(moves), len(nodes), pool, sizes[pool], limit, c.story())
	}
}

// movingNow returns the nodes that move in each pool. A node that joins moves from its
// start until it is ready. A node that leaves moves from its drain until its stop. If
// something starts in a pool, a drained node that only has to stop there does not
// count.
func (c *cluster) movingNow(started map[string]bool, still map[string]map[string]bool) map[string]map[string]bool {
	movingBefore := map[string]map[string]bool{}
	for _, n := range c.nodes {
		if n.State == v1.NodeState_NODE_STATE_DOWN || c.unheard[n.Id] {
			continue
		}
		for _, a := range n.Assignments {
			since := a.ChangeTime.AsTime()
			over := reported(n, a.Service) != v1.ServiceState_SERVICE_STATE_DRAINING || !c.now.Before(since.Add(a.DrainTimeout.AsDuration()+StopGrace))
			// Moves do not wait for a queue once the sessions have ended.
			queued := over && node.Report(n, a.Service).GetQueuedMessages() > 0
			leaving := a.Wanted == v1.Wanted_WANTED_DRAINING && !queued && !still[n.Id][a.Service] && !(started[a.Pool] && over)
			if c.startsWithoutRepair(n, a) || leaving {
				if movingBefore[a.Pool] == nil {
					movingBefore[a.Pool] = map[string]bool{}
				}
				movingBefore[a.Pool][n.Id] = true
			}
		}
	}
	return movingBefore
}

func (c *cluster) startsWithoutRepair(n *v1.Node, a *v1.Assignment) bool {
	starting := a.Wanted == v1.Wanted_WANTED_SERVING && !node.CountsForFloor(n, a.Service) && c.now.Before(a.ChangeTime.AsTime().Add(time.Minute))
	repairs := c.repairs[instance{n.Id, a.Service}] || a.StandIn && !c.hasDrainedSlot(a.Pool, a.Service)
	return starting && !repairs
}

// hasDrainedSlot reports whether the operator drains a node that has a slot of the pool. Otherwise
// each stand-in is a repair, also one that began for a drain.
func (c *cluster) hasDrainedSlot(pool, service string) bool {
	return slices.ContainsFunc(c.nodes, func(n *v1.Node) bool {
		a := node.Assignment(n, service)
		return n.Settings.GetDrain() != nil && a.GetPool() == pool && !a.GetStandIn()
	})
}

// countedAsMoving adds to movingNow the pools that a drain in progress will still affect:
// those of the services that its stop will restart.
func (c *cluster) countedAsMoving() map[string]map[string]bool {
	movingBefore, wanted := c.movingNow(nil, nil), c.view().Target.Wanted(c.top)
	add := func(pool, node string) {
		if movingBefore[pool] == nil {
			movingBefore[pool] = map[string]bool{}
		}
		movingBefore[pool][node] = true
	}
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			group := health.RestartDaemon(node.Claim(n, a.Service))
			if a.Wanted != v1.Wanted_WANTED_DRAINING || group == "" {
				continue
			}
			for _, b := range n.Assignments {
				if group == health.RestartDaemon(node.Claim(n, b.Service)) {
					add(b.Pool, n.Id)
				}
			}
			for service, pool := range wanted[n.Id] {
				if group == health.RestartDaemon(node.Claim(n, service)) {
					add(pool, n.Id)
				}
			}
		}
	}
	return movingBefore
}

// poolSizes returns the larger of each pool's old and new size.
func (c *cluster) poolSizes(v View) map[string]int {
	old, slots := map[string]int{}, map[string]int{}
	for _, n := range c.nodes {
		mine := map[string]bool{}
		for _, a := range n.Assignments {
			mine[a.Pool] = true
		}
		for pool := range mine {
			old[pool]++
		}
	}
	for _, s := range v.Target.Slots {
		slots[s.Pool]++
	}
	for pool, n := range slots {
		old[pool] = max(old[pool], n)
	}
	return old
}

func (c *cluster) nowhereReady(pool string) bool {
	ready := c.readyNow()
	for _, p := range c.top.Pools {
		if p.Name == pool {
			return !slices.ContainsFunc(p.Services, func(s string) bool { return ready[s] > 0 })
		}
	}
	return false
}
