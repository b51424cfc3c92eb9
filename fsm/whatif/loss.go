package whatif

import (
	"slices"

	"roster/fsm/floor"
	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// lossAnalysis examines the losses of one cluster.
type lossAnalysis struct {
	c        *Cluster
	nodes    []*v1.Node // sorted by id
	keys     []string   // keys of the floors, sorted
	floors   []uint32
	serves   [][]int  // by node: indexes of the floors for which the node is ready
	ready    []uint32 // by floor, before anything is lost
	reliable reliable
	served   map[health.Group]int
	stores   sharedStores
	// shared has the servers that several nodes claim; serversOf is their serversByNode.
	shared    floor.Shared
	serversOf map[string][]int
	// Nodes in one group are examined together; see the method group. The field of has each
	// node's group, and members has each group's nodes.
	of      []int
	members [][]int
	// The class of each group. All nodes that no rule distinguishes are one class.
	class []int
	sizes []int // number of nodes in each class
}

func (c *Cluster) newLossAnalysis() *lossAnalysis {
	s := &lossAnalysis{c: c, nodes: slices.Clone(c.Nodes), keys: c.floorKeys(), reliable: c.reliable(), stores: c.sharedStores()}
	slices.SortFunc(s.nodes, func(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) })
	s.shared = floor.FindShared(s.nodes)
	s.serversOf = serversByNode(s.shared)
	s.group()
	s.floors = s.reliable.required(c.Nodes)
	s.ready, s.served = s.reliable.counts(c.Nodes), s.reliable.served(c.Nodes)
	s.serves = make([][]int, len(s.nodes))
	for _, members := range s.members {
		var serves []int // the same for all nodes of the group
		for i, count := range s.reliable.counts(s.nodes[members[0] : members[0]+1]) {
			if count > 0 {
				serves = append(serves, i)
			}
		}
		for _, i := range members {
			s.serves[i] = serves
		}
	}
	return s
}

func (s *lossAnalysis) node(i int) *v1.Node { return s.nodes[i] }

// group decides which nodes are examined together. In a large cluster, a group is a class:
// all nodes that the rules treat alike. This is an approximation, because node ids break
// ties between replacements, which may be in different zones or regions. So in a small
// cluster, each node is its own group.
func (s *lossAnalysis) group() {
	of, members := s.c.classes(s.nodes)
	s.sizes = slice.Map(members, func(m []int) int { return len(m) })
	if len(s.nodes) > maxConcrete {
		s.of, s.members = of, members
		for class := range members {
			s.class = append(s.class, class)
		}
		return
	}
	s.class = of
	for i := range s.nodes {
		s.of, s.members = append(s.of, i), append(s.members, []int{i})
	}
}

// withoutStores returns the analysis for a loss that also takes these stores.
func (s *lossAnalysis) withoutStores(lost sharedStores) *lossAnalysis {
	hit := *s
	hit.reliable.lostStores = lost
	return &hit
}

// hitsOthers reports whether a loss also stops services on the nodes that remain.
func (s *lossAnalysis) hitsOthers(lost []int) bool {
	return s.sharesServer(lost) || len(s.reliable.lostStores) > 0
}

// atOnce returns the number of ready nodes for each floor, right after some nodes
// went silent.
func (s *lossAnalysis) atOnce(lost []int) []uint32 {
	if s.hitsOthers(lost) {
		names := s.idsOf(lost)
		return s.remaining(names).counts(without(s.c.Nodes, names))
	}
	ready := slices.Clone(s.ready)
	for _, i := range lost {
		for _, key := range s.serves[i] {
			ready[key]--
		}
	}
	return ready
}

// outcome has the ready nodes right after a loss, and after Roster has repaired
// what it can.
type outcome struct {
	ready, recovered []uint32
	// Floors that no longer apply: all nodes of their part are lost, or the topology
	// no longer asks for them.
	void []bool
}

// simulateLoss returns the outcome of a loss, and the cluster at the end. It simulates two
// steps: the failover after down_after, and the transfer of the slots after replace_after.
// The cluster is nil if no node is lost, or if placement fails.
func (s *lossAnalysis) simulateLoss(lost []int) (outcome, *Cluster) {
	o := outcome{ready: s.atOnce(lost), void: make([]bool, len(s.keys))}
	o.recovered = o.ready
	if len(lost) == 0 {
		return o, nil
	}
	names, policy := s.idsOf(lost), s.c.Topology.GetPolicy()
	after, err := s.hit(names).later(policy.GetDownAfter().AsDuration()).withNodesDown(names).actFast()
	if err == nil {
		after, err = after.later(policy.GetReplaceAfter().AsDuration()).withSafeModeUpdated().actFast()
	}
	if err != nil {
		// Placement fails only without a topology in force. Then nothing is repaired.
		return o, nil
	}
	o.recovered = s.reliable.counts(after.Nodes)
	for i, key := range s.keys {
		o.void[i] = after.Floors[key] == nil || s.partGone(key, names)
	}
	return o, after
}

func (s *lossAnalysis) outcome(lost []int) outcome {
	o, _ := s.simulateLoss(lost)
	return o
}

// shortages returns why floors are still broken at the end of a loss: no
// remaining node may take the service.
func (s *lossAnalysis) shortages(after *Cluster, broken []int) []*v1.Reason {
	if after == nil || len(broken) == 0 {
		return nil
	}
	target, err := after.place(after.Topology)
	if err != nil {
		return nil
	}
	var why []*v1.Reason
	for _, short := range target.Shortages {
		if short.GetService() != "" && slices.ContainsFunc(broken, func(key int) bool { return s.keys[key] == floor.Key(short.GetService(), short.GetPart()) }) {
			why = append(why, short.GetReason())
		}
	}
	for _, key := range broken {
		why = append(why, s.reliable.leftOut(after.Nodes, s.keys[key])...)
	}
	return why
}

// partGone reports whether a floor is over a part of the nodes, and all nodes of
// that part are lost.
func (s *lossAnalysis) partGone(key string, lost map[string]bool) bool {
	where := s.c.Floors[key].GetWhere()
	return len(where) > 0 && !slices.ContainsFunc(s.nodes, func(n *v1.Node) bool {
		return !lost[n.GetId()] && location.Matches(n, where)
	})
}

// hasNoReadyNode reports whether a service has no ready node left, although it has a floor
// in force or had a ready node before. It returns false for floors over parts of the nodes.
func (s *lossAnalysis) hasNoReadyNode(key int, ready uint32) bool {
	return ready == 0 && (s.floors[key] > 0 || s.ready[key] > 0) && len(s.c.Floors[s.keys[key]].GetWhere()) == 0
}

// broken returns the floors that a loss breaks. atOnce has the services without a
// ready node right after the loss. after has the floors that are still broken at
// the end.
func (s *lossAnalysis) broken(o outcome) (atOnce, after []int) {
	for i := range s.keys {
		if s.hasNoReadyNode(i, o.ready[i]) {
			atOnce = append(atOnce, i)
		}
		if o.recovered[i] < s.floors[i] && !o.void[i] {
			after = append(after, i)
		}
	}
	return atOnce, after
}

// harmless reports whether every service keeps its floor and a ready node right
// after a loss. Such a loss cannot become fatal later, because no move by Roster
// takes a service below its floor.
func (s *lossAnalysis) harmless(lost []int) bool {
	for i, ready := range s.atOnce(lost) {
		if ready < s.floors[i] || s.hasNoReadyNode(i, ready) {
			return false
		}
	}
	return true
}

// gone lists the mailboxes that only the lost nodes serve now.
func (s *lossAnalysis) gone(lost []int) []health.Group {
	if len(s.served) == 0 {
		return nil
	}
	if s.hitsOthers(lost) {
		names := s.idsOf(lost)
		return s.remaining(names).unserved(s.served, without(s.c.Nodes, names))
	}
	var gone []health.Group
	for m, count := range s.reliable.served(slice.Map(lost, s.node)) {
		if count == s.served[m] {
			gone = append(gone, m)
		}
	}
	return gone
}

// costless reports whether a loss is harmless and leaves all mailboxes available.
func (s *lossAnalysis) costless(lost []int) bool {
	return s.harmless(lost) && len(s.gone(lost))+len(s.c.stranded(slice.Map(lost, s.node))) == 0
}
