package placement

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// nodeFacts is a node with what placement needs to know from its record.
type nodeFacts struct {
	*v1.Node
	host     *eligible.Node
	services []serviceFacts // by service
	hasSlot  []bool         // by pool: the node has a slot there now
	standsIn []bool         // by pool: the node serves all services of the pool, at least one as a stand-in
	drained  bool
	down     bool
	observes bool
	leaves   bool // the node must give up a slot first, and gets no other slot until then
}

// serviceFacts is what the record of a node says about one service.
type serviceFacts struct {
	pool     int32 // the pool of its assignment; noPool if there is none, or if that pool no longer has the service
	assigned presence
	asMember presence // like assigned, but absent for a stand-in
	daemon   uint8    // the number of its daemon if the daemon restarts for each change; else 0
	worse    uint8    // by how many grades its outlook is worse than good
	expired  bool     // the service is assigned, and has been lost for replace_after
	// See markEarlyLosses.
	inOutage, lostEarly bool
}

// presence is the wanted state of a service on a node.
type presence uint8

const (
	absent presence = iota
	draining
	serving
)

// readNodes reads the records of all nodes. It sorts the nodes by capacity, largest first
// (see bucket), and then by id (see Compare).
func (c *cluster) readNodes(records []*v1.Node) ([]nodeFacts, error) {
	records = slices.Clone(records)
	slices.SortFunc(records, func(a, b *v1.Node) int { return Compare(a.GetId(), b.GetId()) })
	oneBucket := true
	for i := 1; i < len(records); i++ {
		if records[i].GetId() == records[i-1].GetId() {
			return nil, fmt.Errorf("%w: node %s occurs twice", ErrImpossible, records[i].GetId())
		}
		oneBucket = oneBucket && bucket(records[i]) == bucket(records[0])
	}
	if !oneBucket {
		slices.SortStableFunc(records, func(a, b *v1.Node) int { return bucket(b) - bucket(a) })
	}
	nodes, hosts := make([]nodeFacts, len(records)), c.rules.Nodes(records)
	// All nodes share these two allocations.
	services := slices.Repeat([]serviceFacts{{pool: noPool}}, len(c.services)*len(nodes))
	flags := make([]bool, 2*len(c.pools)*len(nodes))
	senders := health.SendersOf(c.top, records)
	for i, msg := range records {
		nodes[i] = nodeFacts{
			Node: msg, host: &hosts[i], services: chunk(services, i, len(c.services)),
			hasSlot: chunk(flags, 2*i, len(c.pools)), standsIn: chunk(flags, 2*i+1, len(c.pools)),
			drained: msg.GetSettings().GetDrain() != nil, down: msg.GetState() == v1.NodeState_NODE_STATE_DOWN, observes: node.Observes(msg),
		}
		c.readDaemons(&nodes[i])
		c.readAssignments(&nodes[i])
		c.readHealth(&nodes[i], senders)
	}
	c.keepSlotsInSharedFaults(nodes)
	c.markEarlyLosses(nodes)
	return nodes, nil
}

// chunk splits all into pieces of the given size, and returns piece i.
func chunk[T any](all []T, i, size int) []T { return all[i*size : (i+1)*size] }

// readDaemons records which services of a node restart together.
func (c *cluster) readDaemons(n *nodeFacts) {
	var names []string
	for _, claim := range n.GetClaims().GetServices() {
		if health.RestartDaemon(claim) == "" {
			continue
		}
		s, named := c.numbers[claim.GetName()]
		if !named {
			continue
		}
		if !slices.Contains(names, claim.GetDaemon()) {
			names = append(names, claim.GetDaemon())
		}
		n.services[s].daemon = uint8(slices.Index(names, claim.GetDaemon()) + 1)
	}
}

// readHealth records how well each service works on a node, or probably would.
func (c *cluster) readHealth(n *nodeFacts, senders health.Senders) {
	for s, service := range c.services {
		grade := health.Gone
		if !n.down {
			grade = health.Of(n.Node, service.GetName()).Preference()
		}
		if senders.Unknown(n.Node) && health.BeginsToSend(n.Node, service.GetName()) {
			grade = max(grade, health.Unknown) // a node should begin to send only after its checks
		}
		n.services[s].worse = uint8(grade - health.Good)
	}
}

// worst returns the highest serviceFacts.worse among some services.
func (n *nodeFacts) worst(services []int) (worst uint8) {
	for _, s := range services {
		worst = max(worst, n.services[s].worse)
	}
	return worst
}

// readAssignments records which services a node serves, and for which pools.
func (c *cluster) readAssignments(n *nodeFacts) {
	for _, a := range n.GetAssignments() {
		s, named := c.numbers[a.GetService()]
		if !named {
			continue
		}
		f := &n.services[s]
		f.assigned, f.expired = draining, c.hasExpired(n, s)
		if a.GetWanted() == v1.Wanted_WANTED_SERVING {
			f.assigned = serving
		}
		k, there := c.byName[a.GetPool()]
		if !there || !a.GetStandIn() {
			f.asMember = f.assigned
		}
		// A service that its pool no longer has does not count as a slot. Otherwise the slot
		// would disappear when the rollout stops the service.
		if there && slices.Contains(c.pools[k].services, s) {
			f.pool = int32(k)
			n.hasSlot[k] = n.hasSlot[k] || f.asMember == serving
			n.standsIn[k] = n.servesAsStandIn(k, c.pools[k].services)
		}
	}
}

// servesAsStandIn reports whether a node serves all these services for pool k, at least one of
// them as a stand-in. A stand-in gets its slot with one move for each service, and some of
// these moves may wait. The node must not cost more in between, or it would lose the slot again.
func (n *nodeFacts) servesAsStandIn(k int, services []int) bool {
	standIn := false
	for _, s := range services {
		f := n.services[s]
		if int(f.pool) != k || f.assigned != serving {
			return false
		}
		standIn = standIn || f.asMember == absent
	}
	return standIn
}

// hasExpired reports whether a service has been lost on a node for replace_after.
func (c *cluster) hasExpired(n *nodeFacts, s int) bool {
	if n.down {
		return node.DownForGood(n.Node, c.top.GetPolicy(), c.now)
	}
	return n.host.Fails[s] && c.needsRepair(n, s) && node.SlotGone(n.Node, []string{c.services[s].GetName()}, c.top.GetPolicy(), c.now)
}

// needsRepair reports whether another node should take over a service that a node has lost.
// While a rollout is held, this is true only for a service that was ready there. Otherwise the
// repair would carry the new topology to more nodes.
func (c *cluster) needsRepair(n *nodeFacts, s int) bool {
	return !c.orderHeld || node.WasReady(n.Node, c.services[s].GetName())
}

// hasLost reports whether a node is down, or a service fails there.
func (n *nodeFacts) hasLost(s int) bool { return n.down || n.host.Fails[s] || n.services[s].lostEarly }

// mayServe reports whether a node that has a service counts for the floors of a target.
func (n *nodeFacts) mayServe(s int) bool { return !n.hasLost(s) && !n.services[s].inOutage }

// capacity returns the capacity of a node, or the default if its record has none.
func capacity(n *v1.Node) uint32 { return cmp.Or(n.GetCapacity(), 100) }

// bucket returns the bit length of a node's capacity, for example 7 for 64 to 127. Nodes
// in the same bucket count as equally large.
func bucket(n *v1.Node) int { return bits.Len32(capacity(n)) }

// membersNow returns which nodes have a slot in a pool now.
func (c *cluster) membersNow(k int) []bool {
	has := make([]bool, len(c.nodes))
	for i := range has {
		has[i] = c.nodes[i].hasSlot[k]
	}
	return has
}

// sortedByID returns some nodes in the order of their ids.
func (c *cluster) sortedByID(nodes []int) []int {
	nodes = slices.Clone(nodes)
	if last := len(c.nodes) - 1; last < 0 || bucket(c.nodes[0].Node) == bucket(c.nodes[last].Node) {
		slices.Sort(nodes) // the numbers are in the order of the ids; see readNodes
		return nodes
	}
	slices.SortFunc(nodes, func(a, b int) int { return Compare(c.nodes[a].GetId(), c.nodes[b].GetId()) })
	return nodes
}

// nodeList returns the sorted ids of some nodes as the argument of a reason.
func (c *cluster) nodeList(nodes []int) string {
	return reasons.List(sorted(slice.Map(nodes, func(i int) string { return c.nodes[i].GetId() })))
}

func (c *cluster) records() []*v1.Node {
	records := make([]*v1.Node, len(c.nodes))
	for i := range c.nodes {
		records[i] = c.nodes[i].Node
	}
	return records
}
