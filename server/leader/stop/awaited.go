package stop

import (
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// awaited has the mailboxes whose users have no ready node, and wait for a node that would stop. That stop
// counts like one of their last node. So the answer stays the same while a maintenance drains a node, or
// has just undrained it.
type awaited []health.Group

// findAwaited leaves out the nodes that an operator has drained, since that drain has had its answer.
func findAwaited(c *whatif.Cluster, ids []string) (all awaited) {
	unserved := Unserved(c, func(n *v1.Node) bool {
		mayReturn := !isDrained(n) || maintenance.OwnsDrain(n)
		return slices.Contains(ids, n.GetId()) && node.Live(n) && mayReturn
	})
	for _, n := range c.Nodes {
		for _, service := range unserved[n.GetId()] {
			if g := health.GroupOf(n, service); !slices.Contains(all, g) {
				all = append(all, g)
			}
		}
	}
	return all
}

// checkStop is whatif.CheckStop, with the reasons for the awaited mailboxes that no other node serves.
func (w awaited) checkStop(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, ids []string, allowed bool) (whatif.StopCheck, error) {
	check, err := whatif.CheckStop(nodes, floors, ids, allowed)
	if err != nil || len(w) == 0 {
		return check, err
	}
	stops := func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) }
	var offline awaited
	var givenUp []string
	for _, g := range w {
		serves := func(n *v1.Node) bool { return health.Working(n, g.Service) && health.GroupOf(n, g.Service) == g }
		if slices.ContainsFunc(nodes, serves) {
			continue
		}
		if !allowed && health.OnlyNodeMayLeave(g, floors[g.Service], nodes, stops) {
			givenUp = append(givenUp, g.Service)
		} else {
			offline = append(offline, g)
		}
	}
	broken := slice.Filter(Floors(check.Reasons), w.countsFor)
	lacksConsent := len(offline) > 0 && !allowed
	if check.OK && (lacksConsent || len(broken) > 0) {
		check.OK, check.Reasons = false, append(broken, Outages(check.Reasons)...)
	}
	check.Reasons = append(check.Reasons, offline.outages()...)
	if check.OK && len(givenUp) > 0 {
		slices.Sort(givenUp)
		check.Reasons = append(check.Reasons, reasons.New(reasons.OnlyNodeLeaves, "services", reasons.List(slices.Compact(givenUp))))
	}
	return check, nil
}

// countsFor reports whether a reason is about the floor of an awaited service.
func (w awaited) countsFor(floor *v1.Reason) bool {
	return slices.ContainsFunc(w, func(g health.Group) bool { return g.Service == floor.GetArgs()["service"] })
}

// outages returns one reason for each disk and each store.
func (w awaited) outages() []*v1.Reason {
	disks, stores := map[string][]string{}, map[string][]string{}
	for _, g := range w {
		if g.Node != "" {
			disks[g.Node] = append(disks[g.Node], g.Service)
		} else {
			stores[g.Store] = append(stores[g.Store], g.Service)
		}
	}
	return append(forEachPlace(reasons.DataOnNodes, "nodes", disks), forEachPlace(reasons.StoreNotServed, "stores", stores)...)
}

func forEachPlace(code, argument string, services map[string][]string) (all []*v1.Reason) {
	for _, place := range slices.SortedFunc(maps.Keys(services), placement.Compare) {
		slices.Sort(services[place])
		all = append(all, reasons.New(code, "services", reasons.List(services[place]), argument, place))
	}
	return all
}
