package fsm

import (
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/go-memdb"

	"roster/fsm/floor"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// State is the cluster's state at one Raft index. It never changes, and neither
// do the messages in it.
type State struct {
	core
	db      *memdb.MemDB
	watches *nodeWatches

	nodesOnce sync.Once
	nodes     []*v1.Node
}

// core has the parts of a State that are not in database tables. Its maps and
// slices are replaced, never changed.
type core struct {
	index    uint64
	cluster  *v1.Cluster
	topology *v1.TopologyRevision
	// effective is the topology in force with all defaults. texts caches textsOf(effective).
	effective *v1.Topology
	texts     map[string]bool
	// nodeTable lacks the changes of a draft until its commit.
	nodeTable nodeTable
	// See PlanningIndex.
	planningIndex uint64
	// See LoopIndex.
	loopIndex uint64
	// See ZoneVersion.
	zoneVersion uint64
	// hasSecondaries is true if drains wait for ConfirmZone.
	hasSecondaries bool
	// See FormerPlaces.
	former []*storev1.FormerPlace
	// See StoreOrder.
	storeOrder []string

	// The number of nodes.
	nodeCount   int
	nodeChanges nodeChanges
	// ready has the number of ready nodes, floors has the floors in force. Both
	// have one entry for each service and for each part of the nodes with a
	// floor of its own. The keys are those of floor.Key, and the counts are
	// those of floor.Count.
	ready  map[string]uint32
	floors map[string]*storev1.FloorInForce
	// The parts of the nodes that have floors, for fast lookup.
	parts floor.Parts
	// The number of nodes whose agents have not reported since a restore.
	unconfirmed int

	// State that stops or allows Roster's own moves; see safemode.go,
	// approval.go and order.go.
	safeMode  *v1.SafeMode
	override  *v1.SafeModeOverride
	approvals []*v1.Approval // sorted by cause, at most one for each
	order     *storev1.RolloutOrder
	// sizes has one record for each pool with `scale`, sorted by pool.
	sizes []*v1.PoolSize

	maintenance *v1.Maintenance
	userTables  []*v1.UserTable // sorted by store

	authorities *storev1.Authorities

	revocations map[string]*v1.Revocation // by party
	// revokedMembers has the revocations of members, sorted by party.
	revokedMembers []*v1.Revocation

	events     journal[*v1.Event]
	eventBytes int
	// Index of the newest deleted event.
	eventsDropped uint64
	// audit has the events about operators' actions that trimEvents took out of events.
	audit    journal[*v1.Event]
	requests journal[*storev1.RequestRecord]
}

// Index returns the Raft index of the last applied entry.
func (s *State) Index() uint64 { return s.index }

// Cluster returns the cluster's record, or nil before init.
func (s *State) Cluster() *v1.Cluster { return s.cluster }

// Topology returns the revision in force, or nil.
func (s *State) Topology() *v1.TopologyRevision { return s.topology }

// Effective returns the topology in force with all defaults, or nil.
func (s *State) Effective() *v1.Topology { return s.effective }

// Revision returns a stored revision of the topology, or nil.
func (s *State) Revision(n uint64) *v1.TopologyRevision {
	return tableTopologies.find(s.db.Txn(false), numberKey(n))
}

// Revisions returns the stored revisions, newest first.
func (s *State) Revisions() []*v1.TopologyRevision {
	revisions := tableTopologies.all(s.db.Txn(false))
	slices.Reverse(revisions)
	return revisions
}

// Nodes returns every node, sorted by id. Callers must not change the slice.
func (s *State) Nodes() []*v1.Node {
	s.nodesOnce.Do(func() { s.nodes = s.nodeTable.all() })
	return s.nodes
}

// NodeCount returns the number of nodes.
func (s *State) NodeCount() int { return s.nodeCount }

// Node returns a node, or nil.
func (s *State) Node(id string) *v1.Node {
	return s.nodeTable.find(id)
}

// Removed returns the newest removal of a node id, or nil. A new node with the
// same id may exist.
func (s *State) Removed(id string) *storev1.RemovedNode {
	var newest *storev1.RemovedNode
	it := must(s.db.Txn(false).LowerBound(tableRemoved.name, byID, removedKeyOf(id, "")))
	for row := it.Next(); row != nil; row = it.Next() {
		r := row.(*storev1.RemovedNode)
		if r.GetId() != id {
			break
		}
		if newest == nil || r.GetIndex() > newest.GetIndex() {
			newest = r
		}
	}
	return newest
}

// Retired reports whether an agent's data folder is refused for a node, because
// the node was removed or the agent was replaced.
func (s *State) Retired(id, instance string) bool {
	return tableRemoved.find(s.db.Txn(false), removedKeyOf(id, instance)) != nil
}

// ChangedNodes returns the nodes that changed after an index, and the nodes that were
// removed after that index and have not registered again. Both lists are sorted by the
// index of the change.
func (s *State) ChangedNodes(after uint64) (nodes []*v1.Node, removed []*storev1.RemovedNode) {
	txn := s.db.Txn(false)
	gone := func(r *storev1.RemovedNode) bool { return s.Node(r.GetId()) == nil }
	return s.nodesAfter(after), slice.Filter(tableRemoved.changedAfter(txn, after), gone)
}

// NodeAndWatch returns a node, or nil, and a channel that is closed when the
// node's record changes. In rare cases, the channel is closed without a change,
// so callers must compare.
func (s *State) NodeAndWatch(id string) (*v1.Node, <-chan struct{}) {
	node := s.Node(id)
	return node, s.watches.watch(id, node)
}

// Members returns every member, sorted by id.
func (s *State) Members() []*v1.Member {
	return tableMembers.all(s.db.Txn(false))
}

// MemberAddresses returns the API addresses of the members.
func (s *State) MemberAddresses() []string { return slice.Map(s.Members(), (*v1.Member).GetAddress) }

// Member returns a member, or nil.
func (s *State) Member(id string) *v1.Member {
	return tableMembers.find(s.db.Txn(false), id)
}

// Floors returns the floors in force by floor.Key. The key of a floor over all
// nodes is the service's name. Callers may change the map but not the messages.
func (s *State) Floors() map[string]*storev1.FloorInForce { return maps.Clone(s.floors) }

// revision returns the number of the topology in force, or 0.
func (c *core) revision() uint64 { return c.topology.GetRevision() }

// setTopology puts a revision in force. effective has all defaults.
func (c *core) setTopology(t *v1.TopologyRevision, effective *v1.Topology) {
	c.topology, c.effective, c.texts = t, effective, textsOf(effective)
}
