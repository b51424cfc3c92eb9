package whatif

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/fsm/eligible"
	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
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
// already, and so do those on suspect and unconfirmed nodes. If no other node serves some mailboxes, or nodes
// of a worse grade would get clients, the nodes may stop only if allowed is true. The only node of a service with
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
	left, stopsToo := without(nodes, stopping), nodesOfServers(servers)
	var doubts []*v1.Reason
	left = slices.DeleteFunc(left, func(n *v1.Node) bool {
		why := doubt(n)
		if why != nil {
			doubts = append(doubts, why)
		}
		return why != nil
	})
	check := checkFloors(floor.CountServers(nodes, floors), stopsToo.countOthers(left, floors), floors, floorsThatNeed(nodes, floors, stopping))
	gone, others := heldByHealth(nodes, floors, stopping, servers)
	// Package health lets an unknown store be any store. A yes to a script needs a node that names it.
	asked := slice.Filter(nodes, func(n *v1.Node) bool { return stopping[n.GetId()] })
	for _, m := range missing(served(asked), stopsToo.servedByOthers(left)) {
		if !slices.Contains(gone, m) {
			gone = append(gone, m)
		}
	}
	var givenUp []*v1.Reason
	if !allowed {
		gone, givenUp = withoutGivenUp(gone, nodes, floors, stopping)
	}
	alone := append(unreachable(gone), others...)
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
func withoutGivenUp(gone []health.Group, nodes []*v1.Node, floors map[string]*storev1.FloorInForce, stopping map[string]bool) (rest []health.Group, notes []*v1.Reason) {
	stops := func(n *v1.Node) bool { return stopping[n.GetId()] }
	var services []string
	for _, m := range gone {
		if health.OnlyNodeMayLeave(m, floors[m.Service], nodes, stops) {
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

// heldByHealth returns the mailboxes that would have no node, and the other reasons for which package
// health holds the stopping nodes. lost has the shared servers that stop with them.
func heldByHealth(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, stopping map[string]bool, lost floor.Shared) (gone []health.Group, others []*v1.Reason) {
	cluster := health.Cluster{Nodes: nodes, Floors: floors, FloorsOf: floor.PartsAmong(floors).Keys}
	cluster.MayHaveEnded = func(n *v1.Node, service string) bool {
		return slices.ContainsFunc(lost, func(s *floor.Server) bool { return s.Service == service && slices.Contains(s.Nodes, n) })
	}
	for _, hold := range cluster.HoldsTogether(func(n *v1.Node) bool { return stopping[n.GetId()] }) {
		m := hold.Group
		switch hold.Kind {
		case health.BelowFloor: // checkFloors has the counts
		case health.LastOfStore:
			// Without a store, the floor decides about ready nodes, once it has been reached.
			neverReached := floors[m.Service].GetFloor() == 0 && floors[m.Service].GetTarget() > 0
			floorDecides := m.Store == "" && hold.Ready && !neverReached
			if !floorDecides && !slices.Contains(gone, m) {
				gone = append(gone, m)
			}
		default:
			others = append(others, hold.Why)
		}
	}
	return gone, others
}

// floorsThatNeed returns the keys of the floors for which a stopping node may count: it is ready, starts,
// or is silent. All floors count if the question names no node, or a node that a maintenance has
// drained and could give back.
func floorsThatNeed(nodes []*v1.Node, floors map[string]*storev1.FloorInForce, stopping map[string]bool) map[string]bool {
	keys, parts := map[string]bool{}, floor.PartsAmong(floors)
	inMaintenance := func(n *v1.Node) bool { return stopping[n.GetId()] && n.GetSettings().GetDrain().GetMaintenance() != 0 }
	all := len(stopping) == 0 || slices.ContainsFunc(nodes, inMaintenance)
	for key := range floors {
		keys[key] = all
	}
	for n, a := range health.Assigned(nodes) {
		if !stopping[n.GetId()] || health.Of(n, a.GetService()).Sick {
			continue
		}
		for _, key := range parts.Keys(n, a.GetService()) {
			keys[key] = true
		}
	}
	return keys
}

// maxDoubts limits how many reasons explain why ready nodes were not counted.
const maxDoubts = 10

// doubt returns why the ready services of a node may not run any more, or nil. A rollout does
// not rely on such a node either.
func doubt(n *v1.Node) *v1.Reason {
	switch {
	case !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return node.CountsForFloor(n, a.GetService()) }):
		return nil
	case n.GetState() == v1.NodeState_NODE_STATE_SUSPECT:
		return eligible.NodeReason(eligible.Suspect, n)
	case n.GetUnconfirmed():
		return eligible.NodeReason(eligible.Unconfirmed, n)
	}
	return nil
}

func checkFloors(before, after map[string]uint32, floors map[string]*storev1.FloorInForce, affected map[string]bool) StopCheck {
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
		case !affected[key]:
			kept = append(kept, reason(reasons.StopUnderFloor, "before", reasons.Number(after[key])))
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
