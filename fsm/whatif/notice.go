package whatif

import (
	"maps"
	"slices"

	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// notices returns what an operator should know about a plan but need not consent
// to, such as names that match no node, and services that end.
func (c *Cluster) notices(effective *v1.Topology, target *placement.Target) (notices []*v1.Reason) {
	notices = slices.Concat(retainedMailboxes(target), c.AbandonedMailboxes(effective, target), c.alwaysOn(effective, target), c.fixedTasks(effective),
		c.senders(effective, target), c.doubtfulSlots(target), c.unknownStores(effective), c.placesWithoutNodes(effective), c.standInsElsewhere(effective))
	for _, p := range effective.GetPools() {
		if unregistered := placement.UnregisteredIDs(p.GetExclude(), c.Nodes); len(unregistered) > 0 {
			notices = append(notices, placement.NotRegistered(p.GetName(), "exclude", unregistered, c.Nodes))
		}
		if p.GetWhere()["region"] == nil {
			for _, zone := range p.GetWhere()["zone"].GetValues() {
				if regions := regionsWith(zone, c.Nodes); len(regions) > 1 {
					notices = append(notices, reasons.New(reasons.ZoneInSeveralRegions, "pool", p.GetName(), "zone", zone, "regions", reasons.List(regions)))
				}
			}
		}
		for _, key := range p.GetSpread() {
			if len(c.Nodes) > 0 && !slices.ContainsFunc(c.Nodes, func(n *v1.Node) bool { _, there := location.Label(n, key); return there }) {
				notices = append(notices, reasons.New(reasons.SpreadLabelMissing, "pool", p.GetName(), "label", key))
			}
		}
	}
	if effective != c.Topology {
		for _, service := range c.Removes(effective) {
			notices = append(notices, reasons.New(reasons.ServiceEnds, "service", service))
		}
	}
	return notices
}

// standInsElsewhere names the services that a topology newly limits to some regions, although nodes of
// other regions may stand in for them.
func (c *Cluster) standInsElsewhere(effective *v1.Topology) []*v1.Reason {
	services := slice.Filter(topology.Placed(effective), func(name string) bool {
		regions := regionsOfPools(effective, name)
		requires := slice.Find(effective.GetServices(), (*v1.Service).GetName, name).GetRequires()
		mayStandIn := func(n *v1.Node) bool {
			return node.Claim(n, name) != nil && location.Matches(n, requires) && !slices.Contains(regions, n.GetRegion())
		}
		return regions != nil && !slices.Equal(regions, regionsOfPools(c.Topology, name)) && slices.ContainsFunc(c.Nodes, mayStandIn)
	})
	if len(services) == 0 {
		return nil
	}
	return []*v1.Reason{reasons.New(reasons.StandInsLeaveRegion, "services", reasons.List(services))}
}

// regionsOfPools returns the regions to which the pools of a service are limited, or nil if one of them is not.
func regionsOfPools(t *v1.Topology, service string) (regions []string) {
	for _, p := range t.GetPools() {
		if !slices.Contains(p.GetServices(), service) {
			continue
		}
		if p.GetWhere()["region"] == nil {
			return nil
		}
		regions = append(regions, p.GetWhere()["region"].GetValues()...)
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}

// doubtfulSlots names the nodes that have a slot although they are down, or although their check has
// only ever failed. A plan has no moves for them.
func (c *Cluster) doubtfulSlots(target *placement.Target) (notices []*v1.Reason) {
	add := func(code string, doubtful func(*v1.Node) bool) {
		nodes := slice.Filter(c.Nodes, func(n *v1.Node) bool {
			return doubtful(n) && slice.Find(target.Slots, (*v1.Slot).GetNode, n.GetId()) != nil
		})
		if len(nodes) > 0 {
			notices = append(notices, reasons.New(code, "nodes", reasons.List(slice.Map(nodes, (*v1.Node).GetId))))
		}
	}
	add(reasons.NodeDown, func(n *v1.Node) bool { return n.GetState() == v1.NodeState_NODE_STATE_DOWN })
	add(reasons.CheckNeverPassed, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetReports(), func(r *v1.ServiceReport) bool { return health.NeverPassed(r) && node.CountsForFloor(n, r.GetService()) })
	})
	return notices
}

// senders returns the failed checks of senders. Without `domains`, it warns if a node without a slot
// could begin to send.
func (c *Cluster) senders(effective *v1.Topology, target *placement.Target) (notices []*v1.Reason) {
	out := slice.Find(effective.GetServices(), (*v1.Service).GetName, node.Outbound)
	senders := health.SendersOf(effective, c.Nodes)
	refused := slice.Filter(c.Nodes, func(n *v1.Node) bool { return senders.Refused(n) != nil })
	if out != nil && len(refused) > 0 {
		notices = append(notices, reasons.New(reasons.NodeMayNotSend, "nodes", reasons.List(slice.Map(refused, (*v1.Node).GetId))))
	}
	if slices.ContainsFunc(c.Nodes, senders.AwaitsCheck) {
		notices = append(notices, reasons.New(reasons.DomainsUnchecked))
	}
	if out != nil && len(out.GetDomains()) == 0 && len(out.GetRequires()) == 0 {
		slots := target.Wanted(effective)
		if slices.ContainsFunc(c.Nodes, func(n *v1.Node) bool {
			return slots[n.GetId()][node.Outbound] == "" && node.Claim(n, node.Outbound) != nil && node.Sender(n).GetRelayHost() == ""
		}) {
			notices = append(notices, reasons.New(reasons.SendingMayMove))
		}
	}
	return notices
}

// regionsWith lists the regions that have a zone with this name.
func regionsWith(zone string, nodes []*v1.Node) (regions []string) {
	for _, place := range location.Zones(nodes) {
		if place.Zone == zone && place.Region != "" {
			regions = append(regions, place.Region)
		}
	}
	return regions
}

// alwaysOn returns notices about services that always run with their daemon. There are
// three cases: the service runs on a node where it is not assigned, it has no
// pool, or it has a floor of 0.
func (c *Cluster) alwaysOn(effective *v1.Topology, target *placement.Target) []*v1.Reason {
	slots, standIns := target.Wanted(effective), target.StandInServices()
	wants := func(node, service string) bool { return slots[node][service]+standIns[node][service] != "" }
	runs, placed := c.runsAlways(wants), topology.Placed(effective)
	var notices []*v1.Reason
	for _, service := range slices.Sorted(maps.Keys(runs)) {
		all := slices.SortedFunc(slices.Values(runs[service]), placement.Compare)
		also := slice.Filter(all, func(node string) bool { return !wants(node, service) })
		for _, own := range []bool{false, true} {
			some := slice.Filter(also, func(id string) bool {
				return node.Claim(slice.Find(c.Nodes, (*v1.Node).GetId, id), service).GetTask() == own
			})
			if len(some) > 0 && slices.Contains(placed, service) {
				notices = append(notices, reasons.New(reasons.AlsoSends, "service", service, "nodes", reasons.List(some), "own", reasons.Flag(own)))
			}
		}
		needs := reasons.AlwaysOnNeedsPool
		if slices.Contains(placed, service) {
			needs = reasons.AlwaysOnNeedsFloor
			if !slices.ContainsFunc(effective.GetServices(), func(s *v1.Service) bool { return s.GetName() == service && s.GetFloor() == 0 }) {
				continue
			}
		}
		notices = append(notices, reasons.New(needs, "service", service, "nodes", reasons.List(all)))
	}
	return notices
}

// fixedTasks returns a notice for each placed background task that some Stalwart runs anyway.
func (c *Cluster) fixedTasks(effective *v1.Topology) (notices []*v1.Reason) {
	for _, name := range background.All() {
		isOwn := func(n *v1.Node) bool { claim := node.Claim(n, name); return claim != nil && !claim.GetTask() }
		if !slices.Contains(topology.Placed(effective), name) || slices.ContainsFunc(c.Nodes, isOwn) {
			continue
		}
		fixed := slice.Filter(c.Nodes, func(n *v1.Node) bool { return node.Claim(n, name) == nil && health.HasStalwart(n) })
		if len(fixed) > 0 {
			notices = append(notices, reasons.New(reasons.AlsoRunsTask, "service", name, "nodes", reasons.List(slice.Map(fixed, (*v1.Node).GetId))))
		}
	}
	return notices
}

// runsAlways maps each always-on service to the nodes where it runs. It runs on a node if
// wants is true for any service of the same daemon.
func (c *Cluster) runsAlways(wants func(node, service string) bool) map[string][]string {
	runs := map[string][]string{}
	for _, n := range c.Nodes {
		for _, always := range n.GetClaims().GetServices() {
			if always.GetAlwaysOn() && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
				return (c == always || c.GetDaemon() != "" && c.GetDaemon() == always.GetDaemon()) && wants(n.GetId(), c.GetName())
			}) {
				runs[always.GetName()] = append(runs[always.GetName()], n.GetId())
			}
		}
	}
	return runs
}
