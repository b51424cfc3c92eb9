package placement

import (
	"cmp"
	"slices"
	"strings"

	"roster/fsm/floor"
	"roster/fsm/location"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// floorCount is a floor in force for a service, over all nodes or over a part of them. A
// node that serves the service counts for every floor whose part contains the node.
type floorCount struct {
	where    map[string]*v1.LabelValues // nil: all nodes
	ofPeers  bool                       // Roster's own floor for the nodes of one store; see floorsOfPeers
	store    string                     // of these nodes; it may be empty
	name     string                     // of the part
	least    int
	nodes    int // registered nodes in the part
	ready    int // nodes on which the service is ready now
	have     int // nodes that count for this floor
	standIns int // how many of the counted nodes are stand-ins
}

// serviceFloors has the floors of one service. The floor over all nodes comes first, then
// those over parts, sorted by name, and then those of stores.
type serviceFloors struct {
	all   []floorCount
	parts location.Index[int] // the floors over parts, as indexes into all; nil if there are none
	// service is the name of the service. The floors of stores are the last ones in all.
	service string
	stores  int
	// shared has, by node id, the server that the node shares with others. Usually it is nil.
	shared map[string]*floor.Server
	// counted has the shared servers for which addsServer was called.
	counted map[*floor.Server]bool
}

// readFloors returns the floors of each service. withMembers sets floorCount.have later.
func (c *cluster) readFloors(floors map[string]uint32, parts []Part) []serviceFloors {
	all := make([]serviceFloors, len(c.services))
	for s, service := range c.services {
		all[s].service = service.GetName()
		all[s].all = []floorCount{{least: int(floors[service.GetName()])}}
	}
	for _, part := range parts {
		s, named := c.numbers[part.Service]
		if named && len(part.Where) > 0 {
			all[s].all = append(all[s].all, floorCount{where: part.Where, name: floor.PartName(part.Where), least: int(part.Min)})
		}
	}
	for _, server := range c.shared {
		s, named := c.numbers[server.Service]
		if !named {
			continue
		}
		if all[s].shared == nil {
			all[s].shared = map[string]*floor.Server{}
		}
		for _, n := range server.Nodes {
			all[s].shared[n.GetId()] = server
		}
	}
	for s := range all {
		d := &all[s]
		slices.SortFunc(d.all, func(a, b floorCount) int {
			return cmp.Or(strings.Compare(a.name, b.name), cmp.Compare(b.least, a.least))
		})
		d.all = slices.CompactFunc(d.all, func(a, b floorCount) bool { return a.name == b.name })
		for at, part := range d.all[1:] {
			if d.parts == nil {
				d.parts = location.Index[int]{}
			}
			d.parts.Add(part.where, at+1)
		}
		if d.all[0].least > 0 {
			ofPeers := c.floorsOfPeers(s)
			d.all, d.stores = append(d.all, ofPeers...), len(ofPeers)
		}
		for i := range c.nodes {
			for _, at := range d.of(c.nodes[i].Node) {
				d.all[at].nodes++
				if c.nodes[i].host.Ready[s] {
					d.all[at].ready++
				}
			}
		}
	}
	return all
}

// withMembers returns a copy of the floors that includes each node i with counts(i) true.
// Nodes that share a server count once.
func (d *serviceFloors) withMembers(nodes []nodeFacts, counts func(i int) bool) *serviceFloors {
	with := &serviceFloors{all: slices.Clone(d.all), parts: d.parts, service: d.service, stores: d.stores, shared: d.shared, counted: map[*floor.Server]bool{}}
	for i := range nodes {
		if counts(i) && with.addsServer(nodes[i].Node) {
			with.countMember(nodes[i].Node, 1)
		}
	}
	return with
}

// addsServer reports whether a node is a server that no earlier call has named.
func (d *serviceFloors) addsServer(n *v1.Node) bool {
	if len(d.shared) == 0 {
		return true
	}
	server := d.shared[n.GetId()]
	if server == nil {
		return true
	}
	before := d.counted[server]
	d.counted[server] = true
	return !before
}

// everywhere is the shared result of serviceFloors.of if there are no floors over parts.
var everywhere = []int{0}

// of returns the floors for which a node counts. The floor over all nodes comes first.
func (d *serviceFloors) of(n *v1.Node) []int {
	if d.parts == nil && d.stores == 0 {
		return everywhere
	}
	floors := []int{0}
	if d.parts != nil {
		floors = append(floors, d.parts.Of(n)...)
	}
	for at := len(d.all) - d.stores; at < len(d.all); at++ {
		if node.MayBeSameStore(d.all[at].store, node.Store(n, d.service)) {
			floors = append(floors, at)
		}
	}
	return floors
}

// short returns the floors that are not met, those with the fewest nodes first. A
// stand-in for a small part also counts for the larger parts that contain it.
func (d *serviceFloors) short() []int {
	short := slice.Filter(indexes(len(d.all)), d.isShort)
	slices.SortStableFunc(short, func(a, b int) int {
		return cmp.Or(falseFirst(a == 0, b == 0), cmp.Compare(d.all[a].nodes, d.all[b].nodes))
	})
	return short
}

// isShort reports whether a floor is not met.
func (d *serviceFloors) isShort(at int) bool { return d.all[at].have < d.all[at].least }

// countMember adds a member to the floors of its node, or removes it if by is -1.
func (d *serviceFloors) countMember(n *v1.Node, by int) {
	for _, at := range d.of(n) {
		d.all[at].have += by
	}
}

// countStandIn adds a stand-in to the floors of its node, or removes it if by is -1.
func (d *serviceFloors) countStandIn(n *v1.Node, by int) {
	for _, at := range d.of(n) {
		d.all[at].have += by
		d.all[at].standIns += by
	}
}

func (x *floorCount) shortage(service string, reason *v1.Reason) *v1.Shortage {
	return &v1.Shortage{Service: service, Part: x.name, Wanted: uint32(x.least), Got: uint32(x.have), Reason: reason}
}
