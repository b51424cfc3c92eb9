package whatif

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// served returns how many nodes serve the mailboxes in each place.
func served(nodes []*v1.Node) map[health.Group]int {
	all := map[health.Group]int{}
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if m := health.GroupOf(n, a.GetService()); m.Store != "" && health.Working(n, a.GetService()) {
				all[m]++
			}
		}
	}
	return all
}

// unreachable returns the reasons for mailboxes that no node serves any more. A service
// with mailboxes on the disks of several nodes gets one reason.
func unreachable(gone []health.Group) []*v1.Reason {
	nodes, stores := map[string][]string{}, map[string][]string{}
	for _, m := range gone {
		if m.Store == node.Local {
			nodes[m.Service] = append(nodes[m.Service], m.Node)
		} else {
			stores[m.Service] = append(stores[m.Service], m.Store)
		}
	}
	return append(byPlaces(reasons.DataOnNodes, "nodes", nodes), byPlaces(reasons.StoreNotServed, "stores", stores)...)
}

// byPlaces groups services whose mailboxes are on the same nodes or stores, and returns one
// reason for each group. name is the reason's argument that lists these places.
func byPlaces(code, name string, places map[string][]string) []*v1.Reason {
	var all []*v1.Reason
	services := map[string][]string{}
	for _, service := range slices.Sorted(maps.Keys(places)) {
		slices.SortFunc(places[service], placement.Compare)
		at := reasons.List(places[service])
		services[at] = append(services[at], service)
	}
	for _, at := range slices.SortedFunc(maps.Keys(services), placement.Compare) {
		all = append(all, reasons.New(code, "services", reasons.List(services[at]), name, at))
	}
	return all
}

// missing lists the mailboxes that were served before but not after.
func missing(before, after map[health.Group]int) []health.Group {
	var gone []health.Group
	for m := range before {
		if after[m] == 0 {
			gone = append(gone, m)
		}
	}
	return gone
}

// OnlyOn returns the reasons for mailboxes that only this node serves, from its own
// disk.
func OnlyOn(n *v1.Node) []*v1.Reason {
	gone := missing(served([]*v1.Node{n}), nil)
	return unreachable(slices.DeleteFunc(gone, func(m health.Group) bool { return m.Store != node.Local }))
}

// AbandonedMailboxes lists the mailboxes that are served now, but that no node would serve
// under a target. They are on the disks of nodes where the service ends, or in a
// store that no node serves any more.
func (c *Cluster) AbandonedMailboxes(effective *v1.Topology, target *placement.Target) []*v1.Reason {
	return unreachable(c.abandoned(effective, target))
}

// abandonedPlaces lists the stores, and the nodes with local mailboxes, that a target abandons. It leaves out
// services that end everywhere, and a drain that `floor: 0` allows.
func (c *Cluster) abandonedPlaces(effective *v1.Topology, target *placement.Target) (places []string) {
	floors, removed := floor.Advance(nil, effective, nil, nil), c.Removes(effective)
	for _, m := range c.abandoned(effective, target) {
		if !slices.Contains(removed, m.Service) && !health.OnlyNodeMayLeave(m, floors[m.Service], c.Nodes, node.HasDrain) {
			places = append(places, cmp.Or(m.Node, m.Store))
		}
	}
	slices.SortFunc(places, placement.Compare)
	return slices.Compact(places)
}

func (c *Cluster) abandoned(effective *v1.Topology, target *placement.Target) []health.Group {
	slots, standIns := target.Wanted(effective), target.StandInServices()
	if !slices.ContainsFunc(c.Nodes, func(n *v1.Node) bool { return len(stops(n, slots[n.GetId()], standIns[n.GetId()])) > 0 }) {
		return nil
	}
	after := map[health.Group]int{}
	for _, n := range c.Nodes {
		for _, set := range []map[string]string{slots[n.GetId()], standIns[n.GetId()]} {
			for service := range set {
				after[health.GroupOf(n, service)]++
			}
		}
	}
	return missing(served(c.Nodes), after)
}

// retainedMailboxes lists the local mailboxes on nodes that have no slot for the service.
// The service stays there as a stand-in.
func retainedMailboxes(target *placement.Target) []*v1.Reason {
	var there []health.Group
	for _, x := range target.StandIns {
		if x.GetReason().GetCode() == reasons.StandInHasMailboxes {
			there = append(there, health.Group{Service: x.GetService(), Store: node.Local, Node: x.GetNode()})
		}
	}
	return unreachable(there)
}

// undelivered names the accepted messages that wait on the disks of lost nodes.
func undelivered(lost []*v1.Node) []*v1.Reason {
	var waiting []*v1.Reason
	for _, n := range lost {
		if queue := (node.Remaining{Queued: node.InUse(n).Queued}); !queue.None() {
			waiting = append(waiting, queue.Reason(n.GetId()))
		}
	}
	return waiting
}
