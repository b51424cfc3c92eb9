package health

import (
	"maps"
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Cluster has what the question "may it leave?" needs to know.
type Cluster struct {
	Nodes []*v1.Node
	// DNS is that of the topology. It may be nil.
	DNS *v1.Dns
	// Floors are those in force. FloorsOf returns the keys of those for which a service on a node counts.
	Floors   map[string]*storev1.FloorInForce
	FloorsOf func(n *v1.Node, service string) []string
	// MayHaveEnded reports whether a service may have ended although its record is ready. It may be nil.
	MayHaveEnded func(n *v1.Node, service string) bool
	// Revision is that of the topology that a rollout follows. It is nil if no rollout asks.
	Revision *uint64
	// ChecksPass is true for a plan, in which the first check of each agent gives the result from before.
	ChecksPass bool
}

// Departure answers whether nodes may give up one service, one after the other. The floors of ready
// nodes apply too; Apply enforces those.
type Departure struct {
	c       Cluster
	service string
	// peers may work, and are in the order of the nodes. counted has those that have not left, by node.
	peers   []*peer
	counted map[string]*peer
	floors  map[string]*remaining
	groups  map[Group]*remaining
	half    Peers
}

// peer is a node on which the service may work.
type peer struct {
	node   *v1.Node
	group  Group
	floors []string
	// outlook is what leaves with it, and grade is what it counts for while it stays.
	outlook, grade Grade
	ready, inDNS   bool
	// doubted means that it may have failed unnoticed, so that no other node may rely on it.
	doubted bool
}

// remaining counts the nodes that stay.
type remaining struct {
	grades byGrade
	// published counts the ready nodes that DNS does not leave out.
	ready, published int
}

// Departure returns the answers for a service, before any node has left.
func (c Cluster) Departure(service string) *Departure {
	d := &Departure{
		c: c, service: service, counted: map[string]*peer{},
		floors: map[string]*remaining{}, groups: map[Group]*remaining{}, half: Peers{groups: map[Group]*tally{}},
	}
	for _, n := range c.Nodes {
		a := node.Assignment(n, service)
		if !isPeer(n, a) {
			continue
		}
		d.half.at(GroupOf(n, service)).add(n, a, 1)
		if p := d.peerOf(n); p != nil {
			d.peers, d.counted[n.GetId()] = append(d.peers, p), p
			d.count(p, 1)
		}
	}
	return d
}

// peerOf returns nil if the service is gone on a node, or is a start that never worked.
func (d *Departure) peerOf(n *v1.Node) *peer {
	s := subjectOf(n, d.service)
	is := s.health()
	if is.Grade == Gone || !node.WasReady(n, d.service) {
		return nil
	}
	p := d.newPeer(n, is.Outlook)
	p.ready = node.Serves(s.report)
	p.doubted = readHeard(s).value != True
	if d.c.MayHaveEnded != nil && d.c.MayHaveEnded(n, d.service) {
		p.doubted = true
	}
	if !d.c.ChecksPass {
		p.grade = is.Grade
	}
	return p
}

func (d *Departure) newPeer(n *v1.Node, grade Grade) *peer {
	return &peer{
		node: n, group: GroupOf(n, d.service), floors: d.c.FloorsOf(n, d.service),
		outlook: grade, grade: grade, ready: true, inDNS: !node.OutOfDNS(d.c.DNS, n, d.service),
	}
}

// count adds a peer to the nodes that stay. With by = -1, it takes that back.
func (d *Departure) count(p *peer, by int) {
	if p.doubted {
		return
	}
	entry(d.groups, p.group).add(p, by)
	for _, key := range p.floors {
		entry(d.floors, key).add(p, by)
	}
}

func entry[K comparable, V any](all map[K]*V, key K) *V {
	if all[key] == nil {
		all[key] = new(V)
	}
	return all[key]
}

func (r *remaining) add(p *peer, by int) {
	r.grades[p.grade] += by
	if p.ready {
		r.ready += by
	}
	if p.ready && p.inDNS {
		r.published += by
	}
}

// Leave counts a node as gone for all later answers.
func (d *Departure) Leave(n *v1.Node) {
	if p := d.counted[n.GetId()]; p != nil {
		delete(d.counted, n.GetId())
		d.count(p, -1)
		d.half.at(p.group).add(n, node.Assignment(n, d.service), -1)
	}
}

// Holds returns why a node must keep the service, after the nodes that have left so far.
func (d *Departure) Holds(n *v1.Node) []Hold {
	p := d.counted[n.GetId()]
	if p == nil {
		return nil
	}
	d.Leave(n)
	holds := d.holdsWithout(p)
	d.counted[n.GetId()] = p
	d.count(p, 1)
	d.half.at(p.group).add(n, node.Assignment(n, d.service), 1)
	return holds
}

// HoldsDraining is like Holds, for a node whose drain has begun. Its reports no longer show all
// signals, so it counts as unknown at best. Otherwise its drain could end and begin again for ever.
func (d *Departure) HoldsDraining(n *v1.Node) []Hold {
	return d.holdsWithout(d.newPeer(n, max(Of(n, d.service).Outlook, Unknown)))
}

// HoldsTogether returns why some nodes must not give up all their services at the same time.
func (c Cluster) HoldsTogether(leaves func(*v1.Node) bool) (all []Hold) {
	services := map[string]bool{}
	for _, a := range Assigned(slice.Filter(c.Nodes, leaves)) {
		services[a.GetService()] = true
	}
	for _, service := range slices.Sorted(maps.Keys(services)) {
		d := c.Departure(service)
		leaving := slice.Filter(d.peers, func(p *peer) bool { return leaves(p.node) })
		for _, p := range leaving {
			d.Leave(p.node)
		}
		for _, p := range leaving {
			all = append(all, d.holdsWithout(p)...)
		}
	}
	return all
}
