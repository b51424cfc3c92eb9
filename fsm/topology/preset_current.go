package topology

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/location"
	"roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A model only says how nodes share the main services. So in a cluster, a preset keeps the rest of the
// current topology: all keys beside the pools, and all further services.

// mainServices are the services that the models divide.
var mainServices = []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound"}

func isMain(name string) bool { return slices.Contains(mainServices, name) }

// related has the main services beside which a further service belongs, the best one first.
var related = map[string][]string{
	"pop3":           {"imap"},
	"managesieve":    {"imap"},
	"lmtp":           {"imap"},
	"submission":     {"smtp-outbound", "smtp-inbound"},
	service.Exchange: {"jmap"},
}

// withoutPools returns the keys of a topology that no model decides. current may be nil.
func withoutPools(current *v1.Topology) *v1.Topology {
	t := proto.CloneOf(cmp.Or(current, &v1.Topology{}))
	t.Pools = nil
	return t
}

// furtherServices has the place of each service of the current topology that is not a main one.
type furtherServices struct {
	// beside has the services that go into each pool of a main service.
	beside map[string][]string
	// pools are the current pools of the others.
	pools []*v1.Pool
}

// further finds a place for each further service. One goes beside a related service if all nodes that can
// run that service can run it too. Otherwise it would keep some nodes out of the pool, so it stays in its own.
func (o PresetOptions) further(nodes []*v1.Node) furtherServices {
	f := furtherServices{beside: map[string][]string{}}
	placed := slices.Clone(o.poolServices())
	for _, name := range Placed(o.Current) {
		if at := slices.IndexFunc(related[name], func(main string) bool { return allCanAlsoRun(nodes, main, name) }); at >= 0 && !slices.Contains(placed, name) {
			main := related[name][at]
			f.beside[main], placed = append(f.beside[main], name), append(placed, name)
		}
	}
	for _, p := range o.Current.GetPools() {
		if rest := slice.Filter(p.GetServices(), func(name string) bool { return !slices.Contains(placed, name) }); len(rest) > 0 {
			f.pools = append(f.pools, keptPool(p, rest))
		}
	}
	return f
}

// allCanAlsoRun reports whether some nodes can run a main service, and all of those can run another one.
func allCanAlsoRun(nodes []*v1.Node, main, other string) bool {
	able := slice.Filter(nodes, func(n *v1.Node) bool { return canRun(n, []string{main}) })
	return len(able) > 0 && !slices.ContainsFunc(able, func(n *v1.Node) bool { return !canRun(n, []string{other}) })
}

// keptPool returns a pool with some of its services. It keeps its nodes to itself only if it has a size of its
// own, and loses no service. Otherwise the model needs these nodes, so the pool shares them.
func keptPool(current *v1.Pool, services []string) *v1.Pool {
	p := proto.CloneOf(current)
	isWhole := len(services) == len(p.GetServices())
	takesTheRest := p.GetAll() || p.GetWeight() > 0
	if isWhole && !takesTheRest {
		return p
	}
	p.Shared = true
	if takesTheRest {
		p.Size = &v1.Pool_All{All: true}
	}
	if !isWhole {
		p.Name, p.Services = PoolName(services), services
	}
	return p
}

// freeNodes returns the nodes that are in none of the pools that keep their nodes.
func (f furtherServices) freeNodes(nodes []*v1.Node) []*v1.Node {
	isKept := func(a *v1.Assignment) bool {
		p := slice.Find(f.pools, (*v1.Pool).GetName, a.GetPool())
		return p != nil && !p.GetShared() && !a.GetStandIn()
	}
	return slice.Filter(nodes, func(n *v1.Node) bool { return !slices.ContainsFunc(n.GetAssignments(), isKept) })
}

// addBeside puts a service into each pool that has a main service, directly after that one.
func addBeside(pools []*v1.Pool, main string, names ...string) {
	for _, p := range pools {
		absent := slice.Filter(names, func(name string) bool { return !slices.Contains(p.GetServices(), name) })
		if at := slices.Index(p.GetServices(), main); at >= 0 {
			p.Services = slices.Insert(p.Services, at+1, absent...)
		}
	}
}

// addUsers gives the pools with imap the key `users` that imap has now, or else that of the options.
func (o PresetOptions) addUsers(pools []*v1.Pool) {
	users := cmp.Or(slice.Map(poolsWith(o.Current.GetPools(), "imap"), (*v1.Pool).GetUsers)...)
	for _, p := range poolsWith(pools, "imap") {
		p.Users = cmp.Or(users, o.Users)
	}
}

func poolsWith(pools []*v1.Pool, name string) []*v1.Pool {
	return slice.Filter(pools, func(p *v1.Pool) bool { return slices.Contains(p.GetServices(), name) })
}

// keepSenderLabels adds the labels to which the current pools limit smtp-outbound to its `requires`. A model has
// other pools, but receivers still accept mail only from those nodes.
func keepSenderLabels(t, current *v1.Topology) {
	senders := poolsWith(current.GetPools(), service.Outbound)
	if len(senders) == 0 {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(senders[0].GetWhere())) {
		values := valuesInAll(senders, key)
		isPlace := key == "region" || key == "zone" || key == "id"
		if isPlace || values == nil {
			continue
		}
		out := entryOf(t, service.Outbound)
		if out.Requires == nil {
			out.Requires = map[string]*v1.LabelValues{}
		}
		out.Requires[key] = cmp.Or(out.Requires[key], &v1.LabelValues{Values: values})
	}
}

// valuesInAll returns the values of a label that some pools accept. It returns nil if one of them accepts any.
func valuesInAll(pools []*v1.Pool, key string) (values []string) {
	for _, p := range pools {
		if p.GetWhere()[key] == nil {
			return nil
		}
		values = append(values, p.GetWhere()[key].GetValues()...)
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// entryOf returns the entry of a service under `services`. It adds one if there is none.
func entryOf(t *v1.Topology, name string) *v1.Service {
	entry := slice.Find(t.GetServices(), (*v1.Service).GetName, name)
	if entry == nil {
		entry = &v1.Service{Name: name}
		t.Services = append(t.Services, entry)
	}
	return entry
}

// asAllowed returns the nodes as if they could run only the services that a topology allows them.
// sendingRegions limits smtp-outbound further, unless it is nil.
func asAllowed(nodes []*v1.Node, t *v1.Topology, sendingRegions []string) []*v1.Node {
	return slice.Map(nodes, func(n *v1.Node) *v1.Node {
		for _, s := range t.GetServices() {
			if !location.Matches(n, s.GetRequires()) {
				n = without(n, s.GetName())
			}
		}
		if sendingRegions != nil && !slices.Contains(sendingRegions, n.GetRegion()) {
			n = without(n, service.Outbound)
		}
		return n
	})
}

// without returns what a preset reads of a node, as if that could not run a service.
func without(n *v1.Node, name string) *v1.Node {
	claims := n.GetClaims().GetServices()
	if len(claims) == 0 { // it can run every service
		claims = slice.Map(KnownServices(), func(name string) *v1.ServiceClaim { return &v1.ServiceClaim{Name: name} })
	}
	rest := slice.Filter(claims, func(c *v1.ServiceClaim) bool { return c.GetName() != name })
	if len(rest) == 0 {
		rest = []*v1.ServiceClaim{{}} // an empty list would mean every service
	}
	return &v1.Node{
		Id: n.GetId(), Region: n.GetRegion(), Zone: n.GetZone(), Labels: n.GetLabels(), Assignments: n.GetAssignments(),
		Claims: &v1.NodeClaims{Region: n.GetClaims().GetRegion(), Services: rest},
	}
}
