package fsm

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/effect"
	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// trackReady updates the ready counts after a change of a node's record, and
// reports whether a service became ready or stopped being ready. before is nil
// for a new node, after for a removed one. It adds and subtracts only the
// differences, because a recount of all nodes for each command would be too
// slow.
func (d *draft) trackReady(before, after *v1.Node) bool {
	moved := len(d.parts) > 0 && !samePlace(before, after)
	if sameReadiness(before, after) && !moved {
		return false
	}
	changed := false
	for _, service := range changedServices(before, after, moved) {
		was, is := node.CountsForFloor(before, service), node.CountsForFloor(after, service)
		if was && (!is || moved) {
			d.countParts(before, service, false)
		}
		if is && (!was || moved) {
			d.countParts(after, service, true)
		}
		if was == is {
			continue
		}
		changed = true
		if after != nil {
			effect.Ready(after, service, is, d.now())
		}
		d.countReady(service, is)
		d.emit(readyEvent(before, after, service, is))
	}
	return changed
}

// samePlace reports whether two node records have the same region, zone and labels.
func samePlace(a, b *v1.Node) bool {
	return a.GetRegion() == b.GetRegion() && a.GetZone() == b.GetZone() && maps.Equal(a.GetLabels(), b.GetLabels())
}

// sameReadiness reports whether the state, assignments and reports are the same
// objects as before. It is a fast check that compares pointers.
func sameReadiness(a, b *v1.Node) bool {
	return a != nil && b != nil && a.GetState() == b.GetState() && a.GetNeedsPool() == b.GetNeedsPool() &&
		sameSlice(a.GetAssignments(), b.GetAssignments()) && sameSlice(a.GetReports(), b.GetReports())
}

func sameSlice[T any](a, b []T) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

// changedServices returns the services that are ready in only one of two records, sorted. If the
// node has moved to another place, it also returns those that are ready in both.
func changedServices(before, after *v1.Node, moved bool) (services []string) {
	// A move leaves most assignments of its node alone.
	onlyAssignmentsDiffer := !moved && before.GetState() == after.GetState() && !before.GetNeedsPool() && !after.GetNeedsPool() &&
		sameSlice(before.GetReports(), after.GetReports())
	sameIn := func(n *v1.Node, a *v1.Assignment) bool {
		return onlyAssignmentsDiffer && slices.Contains(n.GetAssignments(), a)
	}
	for _, a := range before.GetAssignments() {
		if sameIn(after, a) {
			continue
		}
		if s := a.GetService(); node.CountsForFloor(before, s) && (moved || !node.CountsForFloor(after, s)) {
			services = append(services, s)
		}
	}
	for _, a := range after.GetAssignments() {
		if sameIn(before, a) {
			continue
		}
		if s := a.GetService(); node.CountsForFloor(after, s) && !node.CountsForFloor(before, s) {
			services = append(services, s)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// countParts calls countReady for each of the service's floors over a part of the nodes,
// such as a zone, that contains n.
func (d *draft) countParts(n *v1.Node, service string, up bool) {
	for _, key := range d.parts.Of(n, service) {
		d.countReady(key, up)
	}
}

// countReady adds or subtracts one ready node for a floor.
func (d *draft) countReady(key string, up bool) {
	d.ownReady()
	d.touch(key)
	if up {
		d.ready[key]++
		return
	}
	if d.ready[key]--; d.ready[key] == 0 {
		delete(d.ready, key)
	}
}

func (d *draft) ownReady() {
	if d.readyOwned {
		return
	}
	d.ready, d.readyOwned = maps.Clone(d.ready), true
	if d.ready == nil {
		d.ready = map[string]uint32{}
	}
}

// touch marks a floor as affected by the current command, and saves its old ready count.
func (d *draft) touch(key string) {
	if _, ok := d.touched[key]; !ok {
		d.touched[key] = d.ready[key]
	}
}

func readyEvent(before, after *v1.Node, service string, ready bool) *v1.Event {
	n := cmp.Or(after, before)
	e := &v1.Event{Kind: EventServiceReady, Node: n.GetId(), Service: service, Reason: reasons.New(reasons.ProbePassed)}
	if !ready {
		e.Kind, e.Reason = EventServiceNotReady, notReadyReason(after, service)
	}
	if a := node.Assignment(n, service); a != nil {
		e.Pool, e.Revision = a.GetPool(), a.GetRevision()
	}
	return e
}

// notReadyReason returns why a service is not ready, from the node's record.
func notReadyReason(n *v1.Node, service string) *v1.Reason {
	a, r := node.Assignment(n, service), node.Report(n, service)
	switch {
	case n == nil:
		return reasons.New(reasons.NodeGone)
	case n.GetState() == v1.NodeState_NODE_STATE_DOWN:
		return reasons.New(reasons.NodeDown, "node", n.GetId())
	case a == nil:
		return reasons.New(reasons.NotWanted)
	case a.GetWanted() == v1.Wanted_WANTED_DRAINING:
		return reasons.New(reasons.Draining)
	case r == nil:
		return reasons.New(reasons.NotReported)
	case node.CheckFailed(r):
		return reasons.With(reasons.New(reasons.CheckFails), diagnosis.QuoteDetail(r))
	case r.GetDetail() != "":
		return diagnosis.QuoteDetail(r)
	}
	return reasons.New(reasons.AgentReports, "state", enum.Word(r.GetState()))
}
