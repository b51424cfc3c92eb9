package whatif

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/fsm/eligible"
	"roster/fsm/floor"
	"roster/fsm/internal/onlynode"
	"roster/fsm/internal/traffic"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// ErrUnknownNode means that no registered node has this name.
var ErrUnknownNode = errors.New("there is no such node")

// StopCheck says whether some nodes may stop at the same time.
type StopCheck struct {
	OK bool
	// Reasons lists the floors that the stop would break, and the mailboxes that no node
	// would serve. If OK is true, it has the remaining ready count for every floor.
	Reasons []*v1.Reason
	// Number of ready nodes left, by service. It has every service with a floor or
	// with a ready node now. Floors over parts of the nodes are only in Reasons.
	Ready map[string]uint32
}

// CheckStop checks whether nodes may stop now, all at once, so that every service
// keeps its floor in force. Services that are not ready now count as lost
// already, and so do those on suspect and unconfirmed nodes. If no other node serves some mailboxes, or sick
// nodes would get clients, the nodes may stop only if allowed is true. The only node of a service with
// `floor: 0` does not need that. The error is ErrUnknownNode.
func CheckStop(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, ids []string, allowed bool) (StopCheck, error) {
	unmatched := map[string]bool{}
	for _, id := range ids {
		unmatched[id] = true
	}
	stopping := maps.Clone(unmatched)
	for _, n := range nodes {
		delete(unmatched, n.GetId())
	}
	if names := slices.SortedFunc(maps.Keys(unmatched), placement.Compare); len(names) > 0 {
		return StopCheck{}, fmt.Errorf("check a stop of %s: %w", strings.Join(names, ", "), ErrUnknownNode)
	}
	servers := lostServers(floor.FindShared(nodes), stopping)
	left := without((&Cluster{Nodes: nodes}).withoutServers(servers, stopping).Nodes, stopping)
	var doubts []*v1.Reason
	left = slices.DeleteFunc(left, func(n *v1.Node) bool {
		why := doubt(n)
		if why != nil {
			doubts = append(doubts, why)
		}
		return why != nil
	})
	check := checkFloors(floor.CountServers(nodes, floors), floor.CountServers(left, floors), floors)
	gone := missing(served(nodes), served(left))
	gone = append(gone, lastSick(nodes, stopping, gone)...)
	var givenUp []*v1.Reason
	if !allowed {
		gone, givenUp = withoutGivenUp(gone, nodes, floors, stopping)
	}
	alone := append(unreachable(append(gone, withoutFloor(nodes, check.Ready, floors, gone)...)), neededBySick(nodes, stopping)...)
	if len(alone) > 0 && !allowed && check.OK {
		check.OK, check.Reasons = false, nil // kept floors do not explain why the nodes must not stop
	}
	check.Reasons = append(check.Reasons, alone...)
	if check.OK {
		check.Reasons = append(check.Reasons, givenUp...)
	} else {
		for _, server := range servers {
			doubts = append(doubts, server.Reason())
		}
		check.Reasons = append(check.Reasons, doubts[:min(len(doubts), maxDoubts)]...)
	}
	return check, nil
}

// withoutGivenUp leaves out the mailboxes whose outage the topology accepts, and returns a note about them.
func withoutGivenUp(gone []record.Mailboxes, nodes []*v1.Node, floors map[string]*storev1.FloorInForce, stopping map[string]bool) (rest []record.Mailboxes, notes []*v1.Reason) {
	stops := func(n *v1.Node) bool { return stopping[n.GetId()] }
	var services []string
	for _, m := range gone {
		if onlynode.MayLeave(m, floors[m.Service], nodes, stops) {
			services = append(services, m.Service)
		} else {
			rest = append(rest, m)
		}
	}
	if len(services) == 0 {
		return rest, nil
	}
	slices.Sort(services)
	return rest, []*v1.Reason{reasons.New(reasons.OnlyNodeLeaves, "services", reasons.List(slices.Compact(services)))}
}

// lastSick returns the mailboxes whose clients go to a sick node that stops, and would then have
// none. It leaves out those that are among named.
func lastSick(nodes []*v1.Node, stopping map[string]bool, named []record.Mailboxes) (gone []record.Mailboxes) {
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if !stopping[n.GetId()] || record.Ready(n, a.GetService()) || !record.MayWork(n, a.GetService()) {
				continue
			}
			m := record.MailboxesOf(n, a.GetService())
			greets := func(o *v1.Node) bool {
				return record.Report(o, m.Service).GetState() == v1.ServiceState_SERVICE_STATE_SERVING
			}
			takes := func(o *v1.Node) bool {
				return !stopping[o.GetId()] && record.MayWork(o, m.Service) && m.MayBeOn(o) && (greets(o) || !greets(n))
			}
			if !slices.Contains(named, m) && !slices.Contains(gone, m) && !slices.ContainsFunc(nodes, takes) {
				gone = append(gone, m)
			}
		}
	}
	return gone
}

// withoutFloor returns the services that would lose their last node because their floor was never
// reached. It leaves out those that are among named.
func withoutFloor(nodes []*v1.Node, left map[string]uint32, floors map[string]*storev1.FloorInForce, named []record.Mailboxes) (gone []record.Mailboxes) {
	for service, count := range left {
		if f := floors[service]; count == 0 && f.GetFloor() == 0 && f.GetTarget() > 0 &&
			slices.ContainsFunc(nodes, func(n *v1.Node) bool { return record.Ready(n, service) }) &&
			!slices.ContainsFunc(named, func(m record.Mailboxes) bool { return m.Service == service }) {
			gone = append(gone, record.Mailboxes{Service: service})
		}
	}
	return gone
}

// neededBySick returns a reason for each stopping service without which sick nodes get clients.
func neededBySick(nodes []*v1.Node, stopping map[string]bool) (all []*v1.Reason) {
	before := traffic.CountHalf(nodes)
	// The sick nodes that stop too no longer count.
	half := traffic.CountHalf(slices.DeleteFunc(slices.Clone(nodes), func(n *v1.Node) bool {
		return stopping[n.GetId()] && !slices.ContainsFunc(n.GetReports(), record.Serves)
	}))
	for _, n := range nodes {
		if !stopping[n.GetId()] {
			continue
		}
		for _, a := range n.GetAssignments() {
			if why := before.NeedsSick(n, a.GetService()); why != nil {
				all = append(all, why)
			}
			if !record.Ready(n, a.GetService()) {
				continue
			}
			if why := half.Needs(n, a.GetService()); why != nil {
				all = append(all, why)
			}
			half.Take(n, a.GetService())
		}
	}
	return all
}

// maxDoubts limits how many reasons explain why ready nodes were not counted.
const maxDoubts = 10

// doubt returns why the ready services of a node may not run any more, or nil. A rollout does
// not rely on such a node either.
func doubt(n *v1.Node) *v1.Reason {
	switch {
	case !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return record.Ready(n, a.GetService()) }):
		return nil
	case n.GetState() == v1.NodeState_NODE_STATE_SUSPECT:
		return eligible.NodeReason(eligible.Suspect, n)
	case n.GetUnconfirmed():
		return eligible.NodeReason(eligible.Unconfirmed, n)
	}
	return nil
}

func checkFloors(before, after map[string]uint32, floors map[string]*storev1.FloorInForce) StopCheck {
	check := StopCheck{OK: true, Ready: map[string]uint32{}}
	keys := slices.Collect(maps.Keys(floors))
	for service := range before {
		if floors[service] == nil {
			keys = append(keys, service)
		}
	}
	slices.Sort(keys)
	var broken, kept []*v1.Reason
	for _, key := range keys {
		service, part, least := key, floor.PartName(floors[key].GetWhere()), floors[key].GetFloor()
		if part == "" {
			check.Ready[key] = after[key]
		} else {
			service = floors[key].GetService()
		}
		reason := func(code string, more ...string) *v1.Reason {
			return reasons.New(code, append(more, "service", service, "part", part, "ready", reasons.Number(after[key]), "floor", reasons.Number(least))...)
		}
		switch {
		case after[key] >= least:
			kept = append(kept, reason(reasons.StopKeepsFloor))
		case before[key] < least:
			broken = append(broken, reason(reasons.StopUnderFloor, "before", reasons.Number(before[key])))
		default:
			broken = append(broken, reason(reasons.StopBreaksFloor))
		}
	}
	check.Reasons = kept
	if len(broken) > 0 {
		check.OK, check.Reasons = false, broken
	}
	return check
}
