package fsm

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// moveQueue begins or cancels the move of a node's queue.
func (d *draft) moveQueue(c *storev1.MoveQueue) *storev1.Result { return d.moveQueueFor(nil, c) }

// moveQueueFor is moveQueue for a maintenance, or for an operator if m is nil.
func (d *draft) moveQueueFor(m *v1.Maintenance, c *storev1.MoveQueue) *storev1.Result {
	before := d.nodes.get(c.GetId())
	if before == nil {
		return noNode(c.GetId())
	}
	after, running := node.Copy(before), node.RunningQueueMove(before)
	switch {
	case c.GetCancel() && running == nil:
		return refused(codeFailedPrecondition, reasons.NoQueueMove, "node", c.GetId())
	case c.GetCancel():
		after.QueueMove = proto.CloneOf(running)
		after.QueueMove.Progress.State = v1.QueueMoveState_QUEUE_MOVE_STATE_CANCELLED
		d.emitQueueMove(EventQueueMoveCancelled, after)
		return d.putNode(before, after)
	case running == nil:
	case repeatsMove(before, c):
		return &storev1.Result{Generation: before.GetGeneration()}
	default:
		return refused(codeFailedPrecondition, reasons.QueueMoveRuns, "node", c.GetId(), "to", running.GetTo())
	}
	target := d.nodes.get(c.GetTo())
	if target == nil {
		return noNode(c.GetTo())
	}
	daemon, refusal := queueToMove(before, c.GetDaemon())
	if refusal != nil {
		return refusal
	}
	way, why := wayOfQueue(d.env.GetSchema(), d.effective, before, daemon, target)
	if why != "" {
		return refused(codeFailedPrecondition, reasons.QueueTargetUnfit, "node", c.GetTo(), "why", why)
	}
	if d.since(schema.Sixth) && lacksConsent(c, node.Daemon(before, daemon), way) {
		return refused(codeFailedPrecondition, reasons.QueueTargetUnfit, "node", c.GetTo(), "why", "uncompared")
	}
	actor := d.env.GetCaller()
	if m != nil {
		actor, way.fallback = m.GetActor(), nil // an SMTP port compares nothing
	}
	after.QueueMove = &v1.QueueMove{
		Id: d.index, Daemon: daemon, To: c.GetTo(), Host: way.host, Port: way.port, ToDaemon: way.daemon, KeepHeld: c.GetKeepHeld(),
		StillHeld: stillHeld(before, daemon, c), SameStore: d.since(schema.Third) && sameStore(before, target),
		AllowOtherTls: c.GetAllowOtherTls(), AllowOtherTransport: c.GetAllowOtherTransport(),
		FallbackHost: way.fallback.GetHost(), FallbackPort: way.fallback.GetPort(),
		Actor: actor, CreateTime: d.env.GetTime(),
		Progress: &v1.QueueMoveProgress{Id: d.index, State: v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING},
	}
	d.emitQueueMove(EventQueueMove, after)
	return d.putNode(before, after)
}

// lacksConsent reports whether a move to an SMTP port lacks one of its two flags. That port cannot compare
// transports and TLS policies, so the operator must accept both differences. A source without a handover
// needs no flag, because it runs the operator's own command.
func lacksConsent(c *storev1.MoveQueue, source *v1.DaemonReport, way queueWay) bool {
	acceptsAll := c.GetAllowOtherTls() && c.GetAllowOtherTransport()
	return source.GetHandover() != nil && way.daemon == "" && !acceptsAll
}

// repeatsMove reports whether a command orders the move that the node has already.
func repeatsMove(n *v1.Node, c *storev1.MoveQueue) bool {
	m := n.GetQueueMove()
	sameConsent := m.GetAllowOtherTls() == c.GetAllowOtherTls() && m.GetAllowOtherTransport() == c.GetAllowOtherTransport()
	return sameConsent && m.GetTo() == c.GetTo() && (c.GetDaemon() == "" || c.GetDaemon() == m.GetDaemon()) &&
		m.GetKeepHeld() == c.GetKeepHeld() && m.GetStillHeld() == stillHeld(n, m.GetDaemon(), c)
}

// stillHeld reports whether held messages keep their hold. Only an agent with a handover is asked
// for that.
func stillHeld(n *v1.Node, daemon string, c *storev1.MoveQueue) bool {
	return !c.GetReleaseHeld() && node.Daemon(n, daemon).GetHandover() != nil
}

// queueToMove returns the daemon whose queue moves, or a refusal. name may be empty.
func queueToMove(n *v1.Node, name string) (string, *storev1.Result) {
	var able, filled []string
	for _, r := range n.GetDaemons() {
		if r.GetMovesQueue() && (name == "" || name == r.GetName()) {
			able = append(able, r.GetName())
			if slices.ContainsFunc(node.QueueReports(n, r.GetName()), func(r *v1.ServiceReport) bool { return r.GetQueuedMessages() > 0 }) {
				filled = append(filled, r.GetName())
			}
		}
	}
	stays := func(why string, args ...string) (string, *storev1.Result) {
		return "", refused(codeFailedPrecondition, reasons.QueueCannotMove, append(args, "node", n.GetId(), "why", why)...)
	}
	switch {
	case !node.Live(n):
		return stays("down")
	case node.Observes(n) || n.GetHostFreeze() != "":
		return stays("passive")
	case len(able) == 0:
		return stays("unable", "daemon", clip(name))
	case len(filled) > 1:
		return stays("several", "names", reasons.List(filled))
	}
	name = append(filled, able...)[0]
	// A daemon that takes mail could get the same messages back from the target.
	for _, a := range n.GetAssignments() {
		if c := node.Claim(n, a.GetService()); c.GetDaemon() == name && a.GetWanted() == v1.Wanted_WANTED_SERVING {
			return stays("serves", "service", a.GetService())
		}
	}
	return name, nil
}

// recordQueueMove copies the progress that an agent reports into the running move of its node.
func (d *draft) recordQueueMove(n *v1.Node) {
	running := node.RunningQueueMove(n)
	reported := node.Daemon(n, running.GetDaemon()).GetMove()
	if running == nil || reported.GetId() != running.GetId() {
		return
	}
	was, now := running.GetProgress(), proto.CloneOf(reported)
	// A restarted agent counts only what is left.
	now.Total, now.Released = max(now.GetTotal(), was.GetTotal()), max(now.GetReleased(), was.GetReleased())
	now.Held = max(now.GetHeld(), was.GetHeld())
	now.UsedFallback = now.GetUsedFallback() || was.GetUsedFallback()
	now.Compared = now.GetCompared() && !now.GetUsedFallback()
	n.QueueMove = proto.CloneOf(running)
	n.QueueMove.Progress = now
	switch now.GetState() {
	case v1.QueueMoveState_QUEUE_MOVE_STATE_DONE:
		d.emitQueueMove(EventQueueMoved, n)
	case v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED:
		d.emitQueueMove(EventQueueMoveFailed, n)
	default:
		now.State = v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING
	}
}

func (d *draft) emitQueueMove(kind string, n *v1.Node) {
	m := n.GetQueueMove()
	args := []string{"to", m.GetTo()}
	switch kind {
	case EventQueueMove:
		args = append(args, "keep_held", reasons.Flag(m.GetKeepHeld()))
		if m.GetAllowOtherTls() {
			args = append(args, "other_tls", reasons.Flag(true))
		}
		if m.GetAllowOtherTransport() {
			args = append(args, "other_transport", reasons.Flag(true))
		}
	case EventQueueMoved:
		args = append(args, "messages", reasons.Number(m.GetProgress().GetTotal()))
	}
	d.emit(&v1.Event{Kind: kind, Node: n.GetId(), Message: reasons.OfEvent(kind, args...), Reason: node.QueueMoveFailure(n)})
}
