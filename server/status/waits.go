package status

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/internal/fsmread"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addWaits reports what Roster waits for: a condition of the next step, a time, or the
// operator.
func (t *sentenceWriter) addWaits() {
	t.addRolloutWaits()
	t.add(t.f.waiting...)
	// The sentence about an empty node says that it can be stopped, which only a grant may say in a maintenance.
	addEach(t, slice.Filter(t.f.nodes, func(n *v1.Node) bool { return isDrained(n) && !(fsmread.ReadyForWork(n) && t.inMaintenance(n)) }), t.drain)
	t.addQueues()
	addEach(t, t.mailboxes(record.Drained), itself)
	for _, r := range limitedReasons(t.f.backoffs(t.in.Now), t.inBackoff) {
		if !t.f.alreadyReported(r) {
			t.add(r)
		}
	}
	t.addNodes(reasons.NodeObserves, record.Observes)
	addEach(t, slice.Filter(t.f.nodes, func(n *v1.Node) bool { return len(record.UnplacedServices(n)) > 0 }), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.NodeUnplaced, "node", n.GetId(), "services", reasons.List(record.UnplacedServices(n)))
	})
	t.addNodes(reasons.NodeCordoned, isCordoned)
}

// mailboxes returns a reason for each matching node whose local mailboxes are not served.
func (t *sentenceWriter) mailboxes(on func(*v1.Node) bool) (away []*v1.Reason) {
	placed := slices.Concat(slices.Collect(maps.Values(t.f.pools))...)
	for _, n := range slice.Filter(t.f.nodes, on) {
		if services := unreadable(n, placed); len(services) > 0 {
			away = append(away, reasons.New(reasons.MailboxesAway, "node", n.GetId(), "services", reasons.List(services)))
		}
	}
	return away
}

// unreadable returns the services whose mailboxes are on the node's own disk while the
// node does not serve them. No other node can serve these mailboxes.
func unreadable(n *v1.Node, services []string) []string {
	return slice.Filter(n.GetLocalData(), func(service string) bool {
		return slices.Contains(services, service) && record.HasMailboxes(n, service) && !record.Ready(n, service)
	})
}

// drain reports the progress of a drain.
func (t *sentenceWriter) drain(n *v1.Node) *v1.Reason {
	d := n.GetSettings().GetDrain()
	args := t.since(d.GetCreateTime(), "node", n.GetId(), "actor", d.GetActor())
	if record.Drained(n) {
		args = append(args, "busy", reasons.Flag(t.leftOpen(n) || record.GoesOnSending(n)))
		return reasons.With(reasons.New(reasons.NodeDrainDone, args...), d.GetReason())
	}
	var serving, draining []string
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_DRAINING {
			serving = append(serving, a.GetService())
		} else if record.Report(n, a.GetService()).GetState() != v1.ServiceState_SERVICE_STATE_DRAINED {
			draining = append(draining, a.GetService())
		}
	}
	late := d.GetDeadlineTime() != nil && !d.GetDeadlineTime().AsTime().After(t.in.Now)
	if late {
		args = append(args, "why", t.lateCause(n, serving))
	}
	args = t.until(d.GetDeadlineTime(), append(args, "serving", reasons.List(serving), "draining", reasons.List(draining), "late", reasons.Flag(late))...)
	return reasons.With(reasons.New(reasons.NodeDraining, args...), d.GetReason(), record.Ending(n).Reason(n.GetId()))
}

// nodeBackoff is a service that is not placed on a node for now.
type nodeBackoff struct {
	node    string
	backoff *v1.Backoff
	until   time.Time
}

func (f *facts) backoffs(now time.Time) (all []nodeBackoff) {
	for _, n := range f.nodes {
		for _, backoff := range n.GetBackoffs() {
			if until, ok := record.BackoffUntil(n, backoff.GetService(), now); ok && f.suits(n, backoff.GetService()) {
				all = append(all, nodeBackoff{n.GetId(), backoff, until})
			}
		}
	}
	return all
}

// suits reports whether a node may get a service back after the backoff. This is true if
// the node is in a pool that has the service, or is in no pool.
func (f *facts) suits(n *v1.Node, service string) bool {
	elsewhere := false
	for _, a := range n.GetAssignments() {
		if a.GetPool() == "" || a.GetStandIn() {
			continue
		}
		if slices.Contains(f.pools[a.GetPool()], service) {
			return true
		}
		elsewhere = true
	}
	return !elsewhere
}

func (t *sentenceWriter) inBackoff(b nodeBackoff) *v1.Reason {
	return reasons.With(reasons.New(reasons.ServiceInBackoff, t.until(timestamppb.New(b.until),
		"service", b.backoff.GetService(), "node", b.node, "failures", reasons.Number(b.backoff.GetFailures()))...), b.backoff.GetReason())
}

// freezesInForce returns the freezes that have not ended, oldest first.
func freezesInForce(all []*v1.Freeze, now time.Time) []*v1.Freeze {
	in := slice.Filter(all, func(f *v1.Freeze) bool { return freeze.InForce(f, now) })
	slices.SortStableFunc(in, func(a, b *v1.Freeze) int { return a.GetCreateTime().AsTime().Compare(b.GetCreateTime().AsTime()) })
	return in
}

// addRestraints reports what prevents Roster from acting. These sentences come first.
func (t *sentenceWriter) addRestraints() {
	addEach(t, t.s.GetFreezes(), func(f *v1.Freeze) *v1.Reason {
		return reasons.With(reasons.New(reasons.Frozen, t.until(f.GetExpireTime(), "scope", f.GetScope(), "actor", f.GetActor())...), f.GetReason())
	})
	if p := t.s.GetRollout().GetPause(); p != nil {
		r := rollout.PauseReason(p)
		if failure := t.s.GetRollout().GetCanary().GetFailure(); !t.f.alreadyReported(failure) {
			reasons.With(r, failure)
		}
		t.add(r)
	}
	h := t.s.GetSafeMode()
	if h == nil {
		return
	}
	t.add(reasons.With(reasons.New(reasons.SafeModeOn, t.since(h.GetStartTime())...), h.GetReason()))
	if failing := h.GetFailingNodeCount(); failing > 0 {
		t.addNew(reasons.SafeModeFailing, "failing", reasons.Number(failing), "registered", reasons.Number(h.GetRegisteredNodeCount()), "nodes", reasons.List(h.GetFailingNodes()))
	}
	if n := h.GetSilentNodeCount(); n > 0 && int(n) != len(t.nodeIDs(isDown)) { // otherwise addDownNodes names these nodes
		t.addNew(reasons.SafeModeSilent, "silent", reasons.Number(h.GetSilentNodeCount()), "registered", reasons.Number(h.GetRegisteredNodeCount()), "nodes", reasons.List(h.GetSilentNodes()))
	}
	if h.GetSlow() {
		t.addNew(reasons.SafeModeLimits)
	} else {
		slowFrom := h.GetStartTime().AsTime().Add(t.f.policy.GetSafeModeMax().AsDuration())
		t.addNew(reasons.SafeModeLimits, t.until(timestamppb.New(slowFrom))...)
	}
	t.addNew(reasons.SafeModeEnds, "percent", half(t.f.policy.GetSafeModeAbove().GetValue()))
}

// half returns half of a percentage as text.
func half(percent uint32) string { return strconv.FormatFloat(float64(percent)/2, 'f', -1, 64) }
