package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// drainNode starts or cancels the drain of a node. It stops no service itself: later waves
// start the replacements and then stop the node's services, without breaking a floor.
func (d *draft) drainNode(before *v1.Node, c *storev1.DrainNode) *storev1.Result {
	if err := checkText("reason", c.GetReason(), maxText); err != nil {
		return invalid(err)
	}
	if refusal := d.againstDrain(before, c); refusal != nil {
		return refusal
	}
	if !c.GetDrained() {
		return d.undrainNode(before)
	}
	if before.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE {
		return refused(codeFailedPrecondition, reasons.Observes, "node", c.GetId())
	}
	deadline, err := d.endTime("a drain", c.GetDeadlineTime(), c.GetTimeout(), 0, maxDrain)
	if err != nil && !errors.Is(err, errNoEnd) { // The deadline is optional.
		return invalid(fmt.Errorf("node %s: %w", c.GetId(), err))
	}
	old := before.GetSettings().GetDrain()
	drain := &v1.NodeDrain{CreateTime: d.env.GetTime(), DeadlineTime: deadline, Actor: d.env.GetCaller(), Reason: reasons.Quote(c.GetReason())}
	drain.AllowStop = d.acceptsOutage(c.GetAllowStop() || old.GetAllowStop())
	if old != nil {
		drain.CreateTime, drain.StopDaemons = old.GetCreateTime(), old.GetStopDaemons()
		drain.KeepQueue = old.GetKeepQueue()
		if d.since(schema.Fourth) {
			drain = addOperatorsDrain(old, drain)
		}
		if proto.Equal(old, drain) {
			return &storev1.Result{Generation: before.GetGeneration()}
		}
	}
	return d.beginDrain(before, drain, reasons.Quote(c.GetReason()))
}

// acceptsOutage returns the value of NodeDrain.allow_stop.
func (d *draft) acceptsOutage(allowed bool) *bool {
	if !d.since(schema.Third) {
		return nil
	}
	return &allowed
}

// beginDrain stores the drain of a node. why is the reason in its event.
func (d *draft) beginDrain(before *v1.Node, drain *v1.NodeDrain, why *v1.Reason) *storev1.Result {
	settings := copySettings(before.GetSettings())
	settings.Drain = drain
	message := reasons.OfEvent(EventNodeDrain)
	if deadline := drain.GetDeadlineTime(); deadline != nil {
		message = reasons.OfEvent(EventNodeDrain, "until", reasons.Time(deadline.AsTime()))
	}
	result := d.setSettings(before, settings, &v1.Event{Kind: EventNodeDrain, Message: message, Reason: why})
	d.openOrder(before)
	return result
}

// undrainNode cancels a drain. Services that are still draining serve again.
// The node keeps the slots that it has not lost yet.
func (d *draft) undrainNode(before *v1.Node) *storev1.Result {
	drain := before.GetSettings().GetDrain()
	if drain == nil {
		return &storev1.Result{Generation: before.GetGeneration()}
	}
	settings := copySettings(before.GetSettings())
	settings.Drain = nil
	result := d.setSettings(before, settings, &v1.Event{Kind: EventNodeUndrain})
	d.cancelDrains(d.nodes.get(before.GetId()), drain.GetCreateTime().AsTime())
	result.Generation = d.nodes.get(before.GetId()).GetGeneration()
	d.openOrder(before)
	return result
}

// cancelDrains lets a node's draining services serve again, in the pools where the node
// still has a slot. In each such pool, the newest replacement node loses its slot and
// becomes a stand-in until n is ready again.
func (d *draft) cancelDrains(n *v1.Node, since time.Time) {
	var back []*v1.Move
	slots := map[string]bool{}
	for _, a := range n.GetAssignments() {
		if a.GetStandIn() || !d.poolServes(a.GetPool(), a.GetService()) {
			continue
		}
		if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
			m := &v1.Move{Service: a.GetService(), Node: n.GetId(), Pool: a.GetPool(), Action: v1.Action_ACTION_UNDRAIN, Reason: reasons.New(reasons.DrainCancelled, "node", n.GetId())}
			if d.forbidden(n, m) != nil {
				continue
			}
			back = append(back, m)
		}
		slots[a.GetPool()] = true
	}
	// To serve a stopped service again, its daemon may have to restart. If the restart would
	// break a floor, the move is left to a later wave.
	for _, r := range d.breakingFloors(back) {
		back = slices.DeleteFunc(back, func(m *v1.Move) bool { return m.GetService() == r.Service })
	}
	d.moveNode(n, back)
	mayReplace := func(id string, got time.Time) bool { return id != n.GetId() && got.After(since) }
	for _, pool := range sortedKeys(slots) {
		if replacement := d.newestReplacement(pool, mayReplace); replacement != nil {
			d.makeStandIn(replacement, pool, n.GetId())
		}
	}
}

// newestReplacement returns the node that most recently got a slot in a pool, or nil. It
// ignores a node unless mayReplace is true for it and for the time at which it got the service.
func (d *draft) newestReplacement(pool string, mayReplace func(id string, got time.Time) bool) (newest *v1.Node) {
	var at time.Time
	for _, n := range d.nodes.list() {
		for _, a := range n.GetAssignments() {
			got := a.GetChangeTime().AsTime()
			if a.GetPool() != pool || !hasSlot(a) || !mayReplace(n.GetId(), got) {
				continue
			}
			if newest == nil || got.After(at) {
				newest, at = n, got
			}
		}
	}
	return newest
}

// makeStandIn turns a node's services for a pool into stand-ins, so that the node
// has no slot in the pool any more.
func (d *draft) makeStandIn(n *v1.Node, pool, back string) {
	var moves []*v1.Move
	for _, a := range n.GetAssignments() {
		if a.GetPool() != pool || a.GetStandIn() || a.GetWanted() != v1.Wanted_WANTED_SERVING {
			continue
		}
		m := &v1.Move{
			Service: a.GetService(), Node: n.GetId(), Pool: pool, Action: v1.Action_ACTION_CHANGE_POOL, StandIn: true,
			Reason: reasons.New(reasons.DrainCancelled, "node", back),
		}
		if d.forbidden(n, m) == nil {
			moves = append(moves, m)
		}
	}
	d.moveNode(n, moves)
}
