package whatif

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// lossGroup is a group of losses that are examined once, because their consequences
// are the same.
type lossGroup struct {
	kind       v1.LossKind
	name       string       // of a zone or region
	nodes      []int        // the lost nodes, for one loss of the group
	nodeGroups []int        // groups of the lost nodes; nil for a zone or region
	count      int          // number of losses in this group
	alike      int          // number of losses that no rule distinguishes
	stores     sharedStores // those that are lost with a zone or region
	outcome
	atOnce, after []int          // floors that the loss breaks, see broken
	gone          []health.Group // mailboxes that no node serves, even after failover
	stranded      []*v1.Reason   // users that no fence frees
	fixes         []*v1.Reason
	shortages     []*v1.Reason         // why floors stay broken
	outage        *durationpb.Duration // see Loss.outage_duration
}

func (g *lossGroup) fatal() bool { return len(g.atOnce) > 0 || g.staysBroken() }

func (g *lossGroup) staysBroken() bool {
	return len(g.after)+len(g.gone)+len(g.stranded)+len(g.stores) > 0
}

// labelOf has the label that names the lost place. Losses of nodes and members
// have none.
var labelOf = map[v1.LossKind]string{v1.LossKind_LOSS_KIND_ZONE: "zone", v1.LossKind_LOSS_KIND_REGION: "region"}

// ofKind returns all losses of one type, such as the loss of any one zone.
func (s *lossAnalysis) ofKind(of v1.LossKind) []*lossGroup {
	switch of {
	case v1.LossKind_LOSS_KIND_NODE:
		return s.single()
	case v1.LossKind_LOSS_KIND_NODES:
		groups, _ := s.pairs(false)
		return groups
	case v1.LossKind_LOSS_KIND_ZONE:
		return s.zones()
	}
	return s.regions()
}

// single returns the losses of one node.
func (s *lossAnalysis) single() []*lossGroup {
	var groups []*lossGroup
	for group, members := range s.members {
		groups = append(groups, &lossGroup{
			kind: v1.LossKind_LOSS_KIND_NODE, nodes: members[:1], nodeGroups: []int{group}, count: len(members), alike: s.sizes[s.class[group]],
		})
	}
	return groups
}

// pairs returns the losses of two nodes. If harmful is true, it leaves out the groups for
// which costless is true, and counts them in skipped.
func (s *lossAnalysis) pairs(harmful bool) (groups []*lossGroup, skipped int) {
	for a, first := range s.members {
		for b := a; b < len(s.members); b++ {
			second := s.members[b]
			g := &lossGroup{kind: v1.LossKind_LOSS_KIND_NODES, nodeGroups: []int{a, b}, nodes: []int{first[0], second[0]}, count: len(first) * len(second)}
			if a == b {
				if len(first) < 2 {
					continue
				}
				g.nodes, g.count = first[:2], len(first)*(len(first)-1)/2
			}
			if g.alike = s.sizes[s.class[a]] * s.sizes[s.class[b]]; s.class[a] == s.class[b] {
				g.alike = s.sizes[s.class[a]] * (s.sizes[s.class[a]] - 1) / 2
			}
			if harmful && s.costless(g.nodes) {
				skipped++
				continue
			}
			groups = append(groups, g)
		}
	}
	return groups, skipped
}

func (s *lossAnalysis) zones() []*lossGroup {
	return s.places(v1.LossKind_LOSS_KIND_ZONE, location.ZoneOf)
}

func (s *lossAnalysis) regions() []*lossGroup {
	return s.places(v1.LossKind_LOSS_KIND_REGION, location.RegionOf)
}

// places returns the loss of each zone or region, sorted by name.
func (s *lossAnalysis) places(of v1.LossKind, placeOf func(*v1.Node) location.Place) (groups []*lossGroup) {
	located := s.stores.withPlaces(s.nodes)
	names, byName := location.Names(located), map[string]*lossGroup{}
	for i, n := range located {
		place := placeOf(n)
		if place == (location.Place{}) {
			continue
		}
		name := names[place]
		if byName[name] == nil {
			byName[name] = &lossGroup{kind: of, name: name, count: 1, alike: 1, stores: s.stores.lostWith(place)}
		}
		if i < len(s.nodes) {
			byName[name].nodes = append(byName[name].nodes, i)
		}
	}
	for _, name := range slices.SortedFunc(maps.Keys(byName), placement.Compare) {
		groups = append(groups, byName[name])
	}
	return groups
}

// harmful returns the losses that may be fatal.
func (s *lossAnalysis) harmful(groups []*lossGroup) []*lossGroup {
	return slices.DeleteFunc(groups, func(g *lossGroup) bool { return len(g.stores) == 0 && s.costless(g.nodes) })
}

// SurviveOptions says which losses are examined, and how progress is
// reported.
type SurviveOptions struct {
	// Also examine the loss of every two nodes.
	Pairs bool
	// Called after each examined loss; may be nil.
	Progress func(done, all int)
	// Called before each loss and each fix. Survive stops early if it returns true,
	// because the answer is no longer needed. It may be nil.
	Stop func() bool
	// Each lets the caller examine losses on several goroutines; it may be nil. It must call
	// examine once for each number below losses, unless Stop returns true, and wait for these
	// calls. Progress is not called then.
	Each func(losses int, examine func(i int))
}

func (o SurviveOptions) stopped() bool { return o.Stop != nil && o.Stop() }

// examine computes the consequences of losses. It returns false if it was stopped
// early.
func (s *lossAnalysis) examine(groups []*lossGroup, o SurviveOptions) bool {
	if o.Each != nil {
		o.Each(len(groups), func(i int) { s.examineOne(groups[i]) })
		return !o.stopped()
	}
	for i, g := range groups {
		if o.stopped() {
			return false
		}
		s.examineOne(g)
		if o.Progress != nil {
			o.Progress(i+1, len(groups))
		}
	}
	return true
}

// examineOne changes only g.
func (s *lossAnalysis) examineOne(g *lossGroup) {
	hit := s.withoutStores(g.stores)
	end, after := hit.simulateLoss(g.nodes)
	g.outcome, g.stranded = end, s.c.stranded(slice.Map(g.nodes, s.node))
	g.atOnce, g.after = s.broken(end)
	g.shortages, g.outage = s.shortages(after, g.after), s.outage(after, end, g.atOnce)
	if g.gone = hit.gone(g.nodes); len(g.gone) > 0 && after != nil {
		serves := s.reliable.served(after.Nodes)
		g.gone = slices.DeleteFunc(g.gone, func(m health.Group) bool { return serves[m] > 0 })
	}
}

// each calls write once for every loss in a group, with the names of the lost nodes, zone
// or region. If concrete is false, it calls write for only one loss.
func (s *lossAnalysis) each(g *lossGroup, concrete bool, write func(lost ...string)) {
	id := func(i int) string { return s.nodes[i].GetId() }
	switch {
	case len(g.nodeGroups) == 0:
		write(g.name)
	case !concrete && len(g.nodeGroups) == 1:
		write(id(g.nodes[0]))
	case !concrete:
		write(id(min(g.nodes[0], g.nodes[1])), id(max(g.nodes[0], g.nodes[1])))
	case len(g.nodeGroups) == 1:
		for _, i := range s.members[g.nodeGroups[0]] {
			write(id(i))
		}
	default:
		same := g.nodeGroups[0] == g.nodeGroups[1]
		for _, i := range s.members[g.nodeGroups[0]] {
			for _, j := range s.members[g.nodeGroups[1]] {
				if !same || i < j {
					write(id(min(i, j)), id(max(i, j)))
				}
			}
		}
	}
}

// unreachable returns the mailboxes and accepted messages that a loss makes unavailable.
// The result differs between the losses of a group, because each node has its own data on
// its disk.
func (s *lossAnalysis) unreachable(g *lossGroup, lost []string) []*v1.Reason {
	var nodes []*v1.Node
	if len(g.nodeGroups) == 0 {
		nodes = slice.Map(g.nodes, s.node)
	} else {
		nodes = slice.Filter(s.nodes, func(n *v1.Node) bool { return slices.Contains(lost, n.GetId()) })
	}
	gone := slices.DeleteFunc(slices.Clone(g.gone), func(m health.Group) bool { return m.Store == node.Local })
	for m := range served(nodes) {
		if m.Store == node.Local {
			gone = append(gone, m)
		}
	}
	return slices.Concat(g.stores.lossReasons(), unreachable(gone), s.c.stranded(nodes), undelivered(nodes))
}
