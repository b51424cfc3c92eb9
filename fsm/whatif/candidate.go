package whatif

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/fsm/eligible"
	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// maxPoolGrowth limits by how much a fix may enlarge a pool.
const maxPoolGrowth = 8

// candidate is a change that may make a loss survivable.
type candidate struct {
	fix    *v1.Reason
	change func(top *v1.Topology)
	// Nodes that must be added as well.
	nodes []*v1.Node
}

// candidates lists changes that may protect some services, the smallest first. It
// proposes in this order: automatic repair, a pool spread over more places, a
// larger pool, a new pool elsewhere, and one more node. At the end, it combines
// one more node with a larger or a new pool.
func (m *fixer) candidates(g *lossGroup, keys []int) []candidate {
	var services []string
	for _, key := range keys {
		service, _, _ := strings.Cut(m.s.keys[key], "@")
		if !slices.Contains(services, service) {
			services = append(services, service)
		}
	}
	all := slices.Concat(m.automatic(), m.spread(g, services), m.enlarge(services), m.elsewhere(services))
	if extra, like, place := m.extraNode(services, g.kind); extra != nil {
		fix := func(more ...*v1.Reason) *v1.Reason {
			return reasons.With(reasons.New(reasons.FixAddNode, "node", like, "place", place), more...)
		}
		all = append(all, candidate{fix(), func(*v1.Topology) {}, []*v1.Node{extra}})
		for _, c := range append(m.enlarge(services), m.elsewhere(services)...) {
			all = append(all, candidate{fix(c.fix), c.change, []*v1.Node{extra}})
		}
	}
	return all
}

// automatic proposes that Roster repairs without approval.
func (m *fixer) automatic() []candidate {
	if isAutomatic(m.s.c.Topology.GetPolicy().GetRepair()) {
		return nil
	}
	return []candidate{{fix: reasons.New(reasons.FixRepairAuto), change: func(top *v1.Topology) { top.Policy.Repair = v1.Automation_AUTOMATION_AUTO }}}
}

// spread proposes to spread a pool over the places that can be lost, such as
// zones.
func (m *fixer) spread(g *lossGroup, services []string) []candidate {
	label := labelOf[g.kind]
	if label == "" {
		return nil
	}
	var all []candidate
	for i, p := range m.pools(services) {
		if p == nil || slices.Contains(p.GetSpread(), label) {
			continue
		}
		keys := append([]string{label}, p.GetSpread()...)
		if label == "zone" && slices.Contains(p.GetSpread(), "region") {
			keys = append(slices.Clone(p.GetSpread()), label)
		}
		all = append(all, candidate{
			fix:    reasons.New(reasons.FixSpread, "pool", p.GetName(), "labels", reasons.List(keys)),
			change: func(top *v1.Topology) { top.Pools[i].Spread = keys },
		})
	}
	return all
}

// enlarge proposes larger pools.
func (m *fixer) enlarge(services []string) []candidate {
	var all []candidate
	for more := uint32(1); more <= maxPoolGrowth; more++ {
		for i, p := range m.pools(services) {
			add := func(code string, before uint32, resize func(p *v1.Pool, n uint32)) {
				all = append(all, candidate{
					fix:    reasons.New(code, "pool", p.GetName(), "count", reasons.Number(before+more), "before", reasons.Number(before)),
					change: func(top *v1.Topology) { resize(top.Pools[i], before+more) },
				})
			}
			switch size := p.GetSize().(type) {
			case *v1.Pool_Count:
				add(reasons.FixCount, size.Count, func(p *v1.Pool, n uint32) { p.Size = &v1.Pool_Count{Count: n} })
			case *v1.Pool_Scale:
				add(reasons.FixScale, size.Scale.GetMin(), func(p *v1.Pool, n uint32) {
					s := p.GetScale()
					s.Min, s.Max = &n, max(s.GetMax(), n)
				})
			case *v1.Pool_Weight:
				add(reasons.FixWeight, size.Weight, func(p *v1.Pool, n uint32) { p.Size = &v1.Pool_Weight{Weight: n} })
			}
		}
	}
	return all
}

// pools returns the pools of the topology in their order, with nil in place of
// each pool that lacks one of the services.
func (m *fixer) pools(services []string) []*v1.Pool {
	pools := slices.Clone(m.s.c.Topology.GetPools())
	for i, p := range pools {
		if slices.ContainsFunc(services, func(s string) bool { return !slices.Contains(p.GetServices(), s) }) {
			pools[i] = nil
		}
	}
	return pools
}

// elsewhere proposes a new pool for the services. The pool is in a region, in a zone or on
// a node where none of the services is ready now.
func (m *fixer) elsewhere(services []string) []candidate {
	servers := m.servingNodes(services)
	var all []candidate
	for _, label := range []string{"region", "zone"} {
		taken, free := m.values(label, servers)
		if len(taken) > 0 && len(free) > 0 {
			where := m.properties(services)
			where[label] = &v1.LabelValues{Values: free}
			all = append(all, m.newPools(label+"="+strings.Join(taken, "|"), &v1.Pool{Services: services, Where: where})...)
		}
	}
	if ids := slices.SortedFunc(maps.Keys(servers), placement.Compare); len(ids) > 0 && len(ids) <= maxNamed {
		all = append(all, m.newPools("", &v1.Pool{Services: services, Where: m.properties(services), Exclude: ids})...)
	}
	return all
}

// properties returns the labels, except location labels, that the first pool of each
// service requires. A new pool must require these labels too. Otherwise it could, for
// example, send mail from a host that must not do so.
func (m *fixer) properties(services []string) map[string]*v1.LabelValues {
	properties := map[string]*v1.LabelValues{}
	for _, service := range services {
		for _, p := range m.s.c.Topology.GetPools() {
			if slices.Contains(p.GetServices(), service) {
				maps.Copy(properties, eligible.Properties(p.GetWhere()))
				break
			}
		}
	}
	return properties
}

// newPools proposes a new pool with one node, in two variants: not shared, then shared.
func (m *fixer) newPools(outside string, like *v1.Pool) []candidate {
	name := like.GetServices()[0] + "-elsewhere"
	for slices.ContainsFunc(m.s.c.Topology.GetPools(), func(p *v1.Pool) bool { return p.GetName() == name }) {
		name += "-2"
	}
	var all []candidate
	variants := []string{"", "true"}
	if slices.ContainsFunc(m.s.c.Topology.GetPools(), func(p *v1.Pool) bool { return p.GetShared() && slices.Contains(p.GetServices(), like.GetServices()[0]) }) {
		variants = variants[1:] // the service needs no node of its own
	}
	for _, shared := range variants {
		p := proto.CloneOf(like)
		p.Name, p.Size, p.Shared = name, &v1.Pool_Count{Count: 1}, shared != ""
		all = append(all, candidate{
			fix: reasons.New(reasons.FixAddPool, "services", reasons.List(p.GetServices()), "place", outside, "shared", shared,
				"yaml", strictyaml.FormatInline(p.ProtoReflect())),
			change: func(top *v1.Topology) { top.Pools = append(top.Pools, p) },
		})
	}
	return all
}

// servingNodes returns the nodes where one of the services is ready.
func (m *fixer) servingNodes(services []string) map[string]*v1.Node {
	servers := map[string]*v1.Node{}
	for _, n := range m.s.nodes {
		if slices.ContainsFunc(services, func(s string) bool { return health.Working(n, s) }) {
			servers[n.GetId()] = n
		}
	}
	return servers
}

// values returns the values of a label. taken has the values of the nodes in servers, and
// free has the values that only other nodes have.
func (m *fixer) values(label string, servers map[string]*v1.Node) (taken, free []string) {
	all := map[string]bool{}
	for _, n := range m.s.nodes {
		if value, there := location.Label(n, label); there {
			all[value] = all[value] || servers[n.GetId()] != nil
		}
	}
	values := slices.SortedFunc(maps.Keys(all), placement.Compare)
	taken = slice.Filter(values, func(value string) bool { return all[value] })
	free = slice.Filter(values, func(value string) bool { return !all[value] })
	return taken, free
}

// extraNode returns a copy of a node that serves one of the services. For the loss of a
// zone or region, the copy is in a different zone or region. extraNode returns nil if there
// is no such place, or no node to copy.
func (m *fixer) extraNode(services []string, of v1.LossKind) (extra *v1.Node, as, place string) {
	servers := m.servingNodes(services)
	if len(servers) == 0 {
		return nil, "", ""
	}
	like := servers[slices.MinFunc(slices.Collect(maps.Keys(servers)), placement.Compare)]
	extra = proto.CloneOf(like)
	extra.Id, extra.Assignments, extra.Reports, extra.LocalData = "one-more", nil, nil, nil
	for _, claim := range extra.GetClaims().GetServices() {
		claim.Endpoints = nil // a new node has its own addresses
	}
	label := labelOf[of]
	if label == "" {
		return extra, like.GetId(), ""
	}
	for _, n := range m.s.nodes {
		mine, _ := location.Value(like, label)
		if other, there := location.Value(n, label); there && mine != other {
			extra.Region, extra.Zone = n.GetRegion(), n.GetZone()
			return extra, like.GetId(), placeOf(n, label)
		}
	}
	return nil, "", ""
}

// placeOf returns the name of a node's region or zone, such as
// `region=a,zone=a1`.
func placeOf(n *v1.Node, label string) string {
	var keys []string
	for _, key := range location.Keys(label) {
		if value, there := location.Label(n, key); there {
			keys = append(keys, key+"="+value)
		}
	}
	return strings.Join(keys, ",")
}
