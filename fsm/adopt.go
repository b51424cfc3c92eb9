package fsm

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/record"
	"roster/proto/enum"
	"roster/proto/naming"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// adoptNode lets an agent that holds a newer set than the cluster follow the
// cluster again. The node's set gets a higher generation than the agent's, and
// its field Supersedes names the agent's set. Before that, services that the
// agent serves outside the set join it, so that they are drained in order:
// their replacements may not be ready yet.
func (d *draft) adoptNode(before *v1.Node, c *storev1.AdoptNode) *storev1.Result {
	ahead := before.GetAhead()
	if ahead == nil {
		return refused(codeFailedPrecondition, reasons.NotAhead, "node", c.GetId())
	}
	after := record.Copy(before)
	joined := d.joinServing(after, reasons.New(reasons.ServedWhenAdopted))
	after.Generation = max(before.GetGeneration(), ahead.GetGeneration()) + 1
	after.Supersedes, after.Ahead = ahead, nil
	d.emit(&v1.Event{
		Kind: EventNodeAdopted, Node: c.GetId(),
		Message: reasons.OfEvent(EventNodeAdopted, "joined", reasons.NumberOrEmpty(joined)),
	})
	return d.putNode(before, after)
}

// joinServing adds the services that the agent reports as serving to the node's
// set, without a slot. It also cancels drains of services that still serve. It
// returns the number of services that it added. The caller increases the
// generation.
func (d *draft) joinServing(n *v1.Node, reason *v1.Reason) (joined int) {
	var set []*v1.Assignment
	serves := func(service string) bool {
		return record.Report(n, service).GetState() == v1.ServiceState_SERVICE_STATE_SERVING
	}
	for _, a := range n.GetAssignments() {
		if a.GetWanted() != v1.Wanted_WANTED_SERVING && serves(a.GetService()) {
			back := d.serving(n, a.GetService(), a.GetPool(), reason)
			back.StandIn = a.GetStandIn()
			a = back
			d.emitMirrored(n, a, EventAssignmentUndrain)
		}
		set = append(set, a)
	}
	for _, r := range n.GetReports() {
		// For an agent in observe mode, mirror adds them.
		if service := r.GetService(); serves(service) && record.Assignment(n, service) == nil && !record.Observes(n) {
			a := d.serving(n, service, "", reason)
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

// retired reports whether an operator replaced the agent of a node, and no new
// agent has registered yet.
func (d *draft) retired(n *v1.Node) bool {
	return d.removed.get(removedKeyOf(n.GetId(), n.GetInstance())) != nil
}

// retire refuses the current agent of a node from now on.
func (d *draft) retire(n *v1.Node) {
	d.removed.put(&storev1.RemovedNode{Id: n.GetId(), Instance: n.GetInstance(), Index: d.index, RemoveTime: d.env.GetTime()})
}

// replaceNode lets a new agent take over a node and its slots. The old agent is
// refused from now on. Its services continue to run, and count until the node
// is down.
func (d *draft) replaceNode(before *v1.Node, c *storev1.ReplaceNode) *storev1.Result {
	if d.retired(before) {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	if before.GetState() == v1.NodeState_NODE_STATE_UP && !c.GetForce() {
		return refused(codeFailedPrecondition, reasons.NodeInUse, "node", c.GetId(), "down", "no")
	}
	after := record.Copy(before)
	if after.GetState() == v1.NodeState_NODE_STATE_UP {
		after.State, after.StateChangeTime = v1.NodeState_NODE_STATE_SUSPECT, d.env.GetTime()
	}
	d.retire(before)
	d.emit(&v1.Event{Kind: EventNodeReplaced, Node: c.GetId(), Before: enum.Word(before.GetState())})
	return d.putNode(before, after)
}

// refusedEvery is the minimum time between two events about refused agents of
// one node.
const refusedEvery = time.Minute

// noteAgent records that an agent was refused. If the agent tries again and
// again, only one event per refusedEvery is stored.
func (d *draft) noteAgent(c *storev1.NoteAgent) *storev1.Result {
	if err := cmp.Or(naming.Err(naming.NodeID(c.GetId())), checkMemberName("instance of node "+c.GetId(), c.GetInstance())); err != nil {
		return invalid(err)
	}
	since := d.now().Add(-refusedEvery)
	for i := d.events.len() - 1; i >= 0 && i >= d.events.len()-maxNotesSeen; i-- {
		e := d.events.at(i)
		if !e.GetTime().AsTime().After(since) {
			break
		}
		if e.GetKind() == EventAgentRefused && e.GetNode() == c.GetId() {
			return &storev1.Result{}
		}
	}
	if n := d.nodes.get(c.GetId()); n != nil {
		after := record.Copy(n)
		after.SecondAgent = &v1.SecondAgent{Address: clip(c.GetAddress()), RefuseTime: d.env.GetTime()}
		d.putNode(n, after)
	}
	d.emit(&v1.Event{
		Kind: EventAgentRefused, Node: c.GetId(), Reason: bounded(c.GetReason()),
		Message: reasons.OfEvent(EventAgentRefused, "instance", c.GetInstance(), "address", clip(c.GetAddress())),
	})
	return &storev1.Result{Changed: true}
}
