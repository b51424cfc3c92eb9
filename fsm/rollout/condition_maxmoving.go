package rollout

import (
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxMoving refuses a start or a drain if too many nodes of a pool move already. The
// policy max_moving sets the limit. Repairs have none. Stops have none either: the drain
// before a stop already counts the restart, and a stuck service does not count.
func maxMoving(w *wave) rule[change] {
	m := &movingPools{wave: w, sizes: poolSizes(w.facts), pools: map[string]*movingNodes{}}
	for _, t := range w.tasks {
		m.count(t)
	}
	return rule[change]{check: m.check, observe: m.observe, summarize: m.summarize}
}

// movingPools counts the nodes that move in each pool.
type movingPools struct {
	*wave
	sizes map[string]int
	pools map[string]*movingNodes
}

func (m *movingPools) check(c change) *refusal {
	if c.kind != v1.Action_ACTION_START && c.kind != v1.Action_ACTION_DRAIN {
		return nil
	}
	for _, name := range m.countedPools(c) {
		if p := m.pool(name); !p.hasRoom(c.task.host.GetId(), c.kind) {
			p.full = true
			return waits
		}
	}
	return nil
}

func (m *movingPools) observe(c change, o outcome) {
	switch stop := c.kind == v1.Action_ACTION_STOP; {
	case stop && o == blockedByFloor:
		m.countBlocked(c.task)
	case stop && o != refused:
		// Other moves do not wait for this stop, even if a restraint holds it back.
		m.leave(c.task)
	case o == added:
		for _, name := range m.countedPools(c) {
			m.pool(name).set(c.task.host.GetId(), moves)
		}
	}
}

// summarize names the pools in which max_moving delays a change.
func (m *movingPools) summarize() (full []*v1.Reason) {
	for _, name := range slices.SortedFunc(maps.Keys(m.pools), placement.Compare) {
		if p := m.pools[name]; p.full {
			full = append(full, reasons.New(reasons.PoolMovesFewNodes, "pool", name, "limit", reasons.Number(p.limit)))
		}
	}
	return full
}

// countedPools lists the pools that a change counts for.
func (m *movingPools) countedPools(c change) []string {
	switch {
	case c.kind == v1.Action_ACTION_DRAIN:
		return c.task.restartedPools()
	case c.kind == v1.Action_ACTION_UNDRAIN:
		return []string{c.task.pool}
	case c.kind != v1.Action_ACTION_START || c.cause == v1.Cause_CAUSE_REPAIR:
		return nil
	}
	var pools []string
	for _, t := range c.task.host.tasks {
		if slices.Contains(c.lost, t) {
			pools = append(pools, t.pools()...)
		}
	}
	for _, t := range append([]*task{c.task}, c.with...) {
		if !m.pool(t.pool).unlimited && !m.scales(t.pool) {
			pools = append(pools, t.pool)
		}
	}
	return pools
}

// restartedPools lists the pools that a service's move counts for. These are its own
// pools. If its drain ends in a restart, the pools of the restarted services count too.
func (t *task) restartedPools() []string {
	pools := t.pools()
	if t.phase == starting {
		return pools
	}
	for sibling := range t.restarts() {
		if sibling.wantedHere() || sibling.serves() {
			pools = append(pools, sibling.pools()...)
		}
	}
	return pools
}

// pools lists the pools that a service counts for: the pool that wants it, and the pool
// in its record. The two differ until the record is updated. A service that is not
// wanted, or that drains, counts only for the pool in its record.
func (t *task) pools() []string {
	var pools []string
	if t.wantedHere() && (t.assignment == nil || t.serves()) {
		pools = append(pools, t.pool)
	}
	if recorded := t.assignment.GetPool(); t.assignment != nil && !slices.Contains(pools, recorded) {
		pools = append(pools, recorded)
	}
	return pools
}

// movingNodes has the nodes that are changing in one pool. A node counts for the pool
// that it joins from start to ready, and for the pool that it leaves from drain to stop.
//
// If the change restarts other services on the node, it also counts for their pools. A
// start counts until they are ready again. A drain counts from its beginning, so that the
// stop never has to wait for max_moving.
//
// A wave first counts what moves already (count), then each change that it adds
// (observe). The stop of a service ends its move (leave).
type movingNodes struct {
	nodes   map[string]movement
	blocked int // nodes whose stop is blocked
	limit   int
	// No service of the pool is ready anywhere. The first placement has no limit,
	// because it cannot interrupt anything.
	unlimited bool
	full      bool // the limit has delayed a change
}

// movement says why a node counts towards max_moving.
type movement uint8

const (
	notMoving movement = iota
	moves
	// stopBlocked means that a floor blocks the stop of a service. Starts do not count
	// the node, because the stop may need a start first. All other moves count it.
	stopBlocked
	// maybeRepaired means that a repair may be the only cause of the node's restart.
	// Repairs are exempt, so any other move on the node is still checked against the limit.
	maybeRepaired
)

func (p *movingNodes) set(node string, to movement) {
	if p.nodes[node] == stopBlocked {
		p.blocked--
	}
	switch to {
	case notMoving:
		delete(p.nodes, node)
		return
	case stopBlocked:
		p.blocked++
	}
	p.nodes[node] = to
}

// hasRoom reports whether a node may begin to move without exceeding the pool's limit.
func (p *movingNodes) hasRoom(node string, action v1.Action) bool {
	others, isStart := len(p.nodes), action == v1.Action_ACTION_START
	if isStart {
		others -= p.blocked
	}
	switch p.nodes[node] {
	case moves:
		if len(p.nodes) <= p.limit {
			return true // the node counts already
		}
		others--
	case maybeRepaired:
		others--
	case stopBlocked:
		if !isStart {
			others--
		}
	}
	return others < p.limit
}

// pool returns the moving nodes of a pool.
func (m *movingPools) pool(name string) *movingNodes {
	p := m.pools[name]
	if p == nil {
		percent := int(m.policy.GetMaxMoving().GetValue())
		p = &movingNodes{nodes: map[string]movement{}, limit: max(1, (m.sizes[name]*percent+99)/100)}
		if pool := slice.Find(m.Topology.GetPools(), (*v1.Pool).GetName, name); pool != nil {
			p.unlimited = !slices.ContainsFunc(pool.GetServices(), func(service string) bool { return m.ready[service] > 0 })
		}
		m.pools[name] = p
	}
	return p
}

// poolSizes returns how many nodes each pool has in the records or in the target,
// whichever is more.
func poolSizes(f *facts) map[string]int {
	sizes, slots := map[string]int{}, map[string]int{}
	var pools []string
	for _, h := range f.hosts {
		pools = pools[:0]
		for _, t := range h.tasks {
			if a := t.assignment; a != nil && !a.GetStandIn() && !slices.Contains(pools, a.GetPool()) {
				pools = append(pools, a.GetPool())
				sizes[a.GetPool()]++
			}
		}
	}
	for _, s := range f.Target.Slots {
		slots[s.GetPool()]++
	}
	for pool, n := range slots {
		sizes[pool] = max(sizes[pool], n)
	}
	return sizes
}

// count counts a node as moving because of one of its services. A change that timed out
// does not count, so that it cannot block others.
func (m *movingPools) count(t *task) {
	changes := t.phase == starting || t.phase == draining || t.phase == drained && t.host.heard
	if !changes || m.repairs(t) {
		return
	}
	repaired := false
	for sibling := range t.restarts() {
		repaired = repaired || m.repairs(sibling)
	}
	node := t.host.GetId()
	for _, name := range t.restartedPools() {
		switch p := m.pool(name); {
		case !repaired:
			p.set(node, moves)
		case p.nodes[node] == notMoving:
			p.set(node, maybeRepaired)
		}
	}
}

// leave stops counting a node for a service that no longer moves. The node still
// counts if another service on it drains, or restarts because of the stop.
func (m *movingPools) leave(t *task) {
	node := t.host.GetId()
	for _, name := range t.restartedPools() {
		m.pool(name).set(node, notMoving)
	}
	for _, other := range t.host.tasks {
		switch {
		case other == t || m.of(other).action == v1.Action_ACTION_STOP:
		case m.of(other).lost:
			for _, name := range other.pools() {
				m.pool(name).set(node, moves)
			}
		default:
			m.count(other)
		}
	}
}

// countBlocked records that a floor blocks the stop of a service. It leaves out pools in
// which the node also moves for another reason.
func (m *movingPools) countBlocked(t *task) {
	busy := map[string]bool{}
	for _, other := range t.host.tasks {
		if other != t && (other.phase == starting || m.of(other).action == v1.Action_ACTION_UNDRAIN) {
			busy[other.pool] = true
			for _, name := range other.pools() {
				busy[name] = true
			}
		}
	}
	for _, name := range t.restartedPools() {
		if !busy[name] {
			m.pool(name).set(t.host.GetId(), stopBlocked)
		}
	}
}
