package rebalance

import (
	"context"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/session"
)

// pass proposes the next wave, if there is one.
func (l *Loop) pass(ctx context.Context, liveness *session.Liveness) {
	now, clock := l.cfg.Now(), time.Now()
	state := l.cfg.Machine.State()
	topology := l.topology(state)
	if topology == nil || l.waves.waiting(clock) || safeModeBegins(state, now) || !l.place(state, now) {
		return
	}
	view := planner.Cluster(state, topology, now).Rollout(topology, l.target)
	view.Heard = l.heardNodes(state, liveness, clock)
	// A canary passes after a certain time. So check it even if nothing else is left to
	// do.
	if l.settleCanary(ctx, state, view) || l.done || tooEarly(state, l.target, l.cfg.Quiet, now) {
		return
	}
	step := rollout.Next(view)
	l.logHeld(step.Held)
	if l.waitsForUnheard(state, view, step, clock) {
		return
	}
	if len(step.Moves) == 0 && !partsDiffer(state, step.Parts) {
		l.done = step.Done
		l.settleRollout(ctx, state, view, step, now)
		return
	}
	if l.waitsForReturning(state, now) {
		return
	}
	if !l.propose(ctx, &l.waves, fsm.Command(wave(state, step))) {
		return
	}
	for _, m := range step.Moves {
		l.cfg.Logger.Info("move", "action", enum.Word(m.GetAction()), "service", m.GetService(), "node", m.GetNode(), "pool", m.GetPool(), "reason", reasons.Text(m.GetReason()))
	}
}

// safeModeSettles is how long nothing is moved after safe mode began.
const safeModeSettles = time.Second

// safeModeBegins reports whether safe mode began just now. Nodes that are cut off at
// the same moment are not marked silent at the same moment, since their last
// heartbeats are up to an interval apart. Without this pause, one of them could get
// the services of the first ones that are down.
func safeModeBegins(state *fsm.State, now time.Time) bool {
	mode := state.SafeMode()
	return mode != nil && now.Before(mode.GetStartTime().AsTime().Add(safeModeSettles))
}

// heldMove is a safe move that is not made now, and the reason.
type heldMove struct {
	node, service, why string
	action             v1.Action
}

// logHeld logs each move that is not made once, and not again while the reason stays
// the same.
func (l *Loop) logHeld(held []rollout.Held) {
	now := make(map[heldMove]bool, len(held))
	for _, h := range held {
		m := heldMove{h.Move.GetNode(), h.Move.GetService(), reasons.Key(h.Why), h.Move.GetAction()}
		now[m] = true
		if !l.held[m] {
			l.cfg.Logger.Info("move is not made", "action", enum.Word(m.action), "service", m.service, "node", m.node, "why", reasons.Text(h.Why))
		}
	}
	l.held = now
}
