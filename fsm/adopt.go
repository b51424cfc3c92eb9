package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// adoptNode makes an agent follow the cluster again when the agent has a newer assignment
// set than the cluster. The node's set gets a higher generation than the agent's, and
// Node.Supersedes names the agent's set. Services that the agent serves without an
// assignment are added to the set. Roster can then drain them when their replacements are
// ready.
func (d *draft) adoptNode(before *v1.Node, c *storev1.AdoptNode) *storev1.Result {
	ahead := before.GetAhead()
	if ahead == nil {
		return refused(codeFailedPrecondition, reasons.NotAhead, "node", c.GetId())
	}
	after := node.Copy(before)
	joined := d.joinServing(after, reasons.New(reasons.ServedWhenAdopted))
	after.Generation = max(before.GetGeneration(), ahead.GetGeneration()) + 1
	after.Supersedes, after.Ahead = ahead, nil
	d.emit(&v1.Event{
		Kind: EventNodeAdopted, Node: c.GetId(),
		Message: reasons.OfEvent(EventNodeAdopted, "joined", reasons.NumberOrEmpty(joined)),
	})
	return d.putNode(before, after)
}

// raiseEpoch increases the epoch after a recovery or a restore. The restored
// state may be older than what the nodes really do. So a node gets no new
// assignments until its agent has reported what it serves. Until then, services
// that are ready on such a node are not taken away from other nodes.
func (d *draft) raiseEpoch(c *storev1.RaiseEpoch) *storev1.Result {
	switch {
	case c.GetEpoch() <= d.cluster.GetEpoch():
		return refused(codeAborted, reasons.StaleEpoch, "epoch", reasons.Number(d.cluster.GetEpoch()), "next", reasons.Number(c.GetEpoch()))
	case c.GetEpoch() > maxVersion:
		return invalid(fmt.Errorf("epoch %d is too large; at most %d", c.GetEpoch(), uint64(maxVersion)))
	}
	if err := checkText("reason", quotedText(c.GetReason()), maxText); err != nil {
		return invalid(err)
	}
	d.cluster = proto.CloneOf(d.cluster)
	d.cluster.Epoch = c.GetEpoch()
	for _, before := range d.nodes.list() {
		after := node.Copy(before)
		after.Unconfirmed = true
		// With a new epoch, agents accept older sets again. An agent that still
		// holds something newer will report it again.
		after.Ahead = nil
		if after.GetSupersedes().GetEpoch() < c.GetEpoch() {
			after.Supersedes = nil
		}
		d.putNode(before, after)
	}
	d.emit(&v1.Event{
		Kind: EventEpochRaised, Reason: c.GetReason(),
		Message: reasons.OfEvent(EventEpochRaised, "epoch", reasons.Number(c.GetEpoch())),
	})
	d.endRestoredMaintenance()
	return &storev1.Result{Changed: true}
}

// confirm handles the first report of an agent after a restore. Services that the node
// serves without an assignment become stand-ins, so that Roster can drain them safely.
// Assigned services that the node does not serve stay assigned. rejoinScaled has the exceptions.
func (d *draft) confirm(n *v1.Node) {
	n.Unconfirmed = false
	// The restored state may be older than the node's join, or than its activation.
	n.NeedsPool = node.Observes(n) && slices.ContainsFunc(n.GetReports(), (*v1.ServiceReport).GetUnplaced)
	undrained := d.forgetRestoredDrain(n) || slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return a.GetWanted() != v1.Wanted_WANTED_SERVING && runs(n, a.GetService()) && n.GetSettings().GetDrain() == nil
	})
	joined := d.joinServing(n, reasons.New(reasons.ServedAtRestore))
	if (undrained || slices.ContainsFunc(n.GetAssignments(), (*v1.Assignment).GetStandIn)) && d.since(schema.Third) {
		d.rejoinScaled(n, undrained)
	}
	// Generations never decrease, even when the epoch changes.
	n.Generation, n.SettingsChanges = max(n.GetGeneration(), n.GetReportedGeneration())+1, 0
	d.emit(&v1.Event{
		Kind: EventNodeConfirmed, Node: n.GetId(),
		Message: reasons.OfEvent(EventNodeConfirmed, "joined", reasons.NumberOrEmpty(joined)),
	})
}

// joinServing adds the services that the agent reports as running to the node's
// set, without a slot. It also cancels drains of services that still serve. It
// returns the number of services that it added. The caller increases the
// generation.
func (d *draft) joinServing(n *v1.Node, reason *v1.Reason) (joined int) {
	var set []*v1.Assignment
	serves := func(service string) bool { return d.belongsInSet(node.Report(n, service)) }
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_SERVING && serves(a.GetService()) {
			back := d.servingAssignment(n, a.GetService(), a.GetPool(), reason)
			back.StandIn = a.GetStandIn()
			a = back
			d.emitMirrored(n, a, EventAssignmentUndrain)
		}
		set = append(set, a)
	}
	for _, r := range n.GetReports() {
		// A service that starts again after a crash may be the only one, so it must not be stopped.
		keeps := serves(r.GetService()) || d.since(schema.Third) && runs(n, r.GetService())
		// For an agent in observe mode, draft.mirror adds the assignments.
		if service := r.GetService(); keeps && node.Assignment(n, service) == nil && !node.Observes(n) {
			a := d.servingAssignment(n, service, "", reason)
			a.StandIn = true
			set = append(set, a)
			d.emitMirrored(n, a, EventAssignmentStart)
			joined++
		}
	}
	slices.SortFunc(set, func(a, b *v1.Assignment) int { return cmp.Compare(a.GetService(), b.GetService()) })
	n.Assignments = set
	return joined
}
