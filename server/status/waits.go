package status

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/record"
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
	addEach(t, slice.Filter(t.f.nodes, func(n *v1.Node) bool { return isDrained(n) && !(record.Drained(n) && t.inMaintenance(n)) }), t.drain)
	t.addQueues()
	addEach(t, t.mailboxes(record.Drained), itself)
	for _, r := range limitedReasons(t.backoffs(), t.inBackoff) {
		if !t.f.alreadyReported(r) {
			t.add(r)
		}
	}
	t.addNodes(reasons.NodeObserves, record.Observes)
	t.addNodes(reasons.NodeUnplaced, func(n *v1.Node) bool { return record.Unplaced(n) && len(n.GetAssignments()) > 0 })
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
		return reasons.With(reasons.New(reasons.NodeDrainDone, args...), d.GetReason())
	}
	var serving, draining []string
	for _, a := range n.GetAssignments() {
		if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
			draining = append(draining, a.GetService())
		} else {
			serving = append(serving, a.GetService())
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

func (t *sentenceWriter) backoffs() (all []nodeBackoff) {
	for _, n := range t.f.nodes {
		for _, backoff := range n.GetBackoffs() {
			if until, ok := record.BackoffUntil(n, backoff.GetService(), t.in.Now); ok && t.f.suits(n, backoff.GetService()) {
				all = append(all, nodeBackoff{n.GetId(), backoff, until})
			}
		}
	}
	return all
}

// suits reports whether a node may get a service back after the backoff. This is true if
// the node is in a pool that has the service, or is in no pool.
func (f *findings) suits(n *v1.Node, service string) bool {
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
