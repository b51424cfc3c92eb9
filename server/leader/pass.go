package leader

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// pass proposes the next wave, if there is one.
func (l *Loop) pass(ctx context.Context, liveness *Liveness) {
	now, clock := l.cfg.Now(), time.Now()
	state := l.cfg.Machine.State()
	topology := l.topology(state)
	if topology == nil || l.waves.waiting(clock) || safeModeBegins(state, now) || !l.place(state, now) {
		return
	}
	if l.cfg.afterPlacing != nil {
		l.cfg.afterPlacing(l, now)
	}
	// A canary's bake time ends without a state change.
	if l.done && state.RolloutOrder().GetCanary() == nil {
		return
	}
	l.looked += state.NodeCount()
	view := planner.Cluster(state, topology, now).Rollout(topology, l.placed.target)
	view.Heard = l.heardNodes(state, liveness, clock)
	if !l.settleCanary(ctx, state, view) && !l.done && !tooEarly(state, l.placed.target, l.cfg.Quiet, now) {
		l.advance(ctx, state, view, clock)
	}
}

// advance proposes the next wave of a view, or settles the rollout.
func (l *Loop) advance(ctx context.Context, state *fsm.State, view rollout.View, clock time.Time) {
	now, step := view.Now, rollout.Next(view)
	l.logHeld(step.Held)
	if l.waits(state, view, &step, clock) {
		return
	}
	if len(step.Moves) == 0 && !partsDiffer(state, step.Parts) {
		l.done = step.Done
		l.settleRollout(ctx, state, view, step, now)
		return
	}
	if l.hasQuorum(ctx) {
		l.writeWave(ctx, state, step)
	}
}

// waits reports whether a whole step must wait. It removes the moves that wait for balancers or proofs.
func (l *Loop) waits(state *fsm.State, view rollout.View, step *rollout.Step, clock time.Time) bool {
	if l.waitsForUnheard(state, view, *step, clock) || step.WaitForBalancers(view) && len(step.Moves) == 0 {
		return true
	}
	if review.HoldDrains(step, view, state) && len(step.Moves) == 0 {
		return true
	}
	return (len(step.Moves) > 0 || partsDiffer(state, step.Parts)) && l.waitsForReturning(state, view.Now)
}

// writeWave proposes the commands of a wave. All are on their way before the first agents report.
func (l *Loop) writeWave(ctx context.Context, state *fsm.State, step rollout.Step) {
	var changed atomic.Bool
	var writing sync.WaitGroup
	for _, command := range wave(state, step) {
		writing.Go(func() {
			if l.write(ctx, fsm.Command(command)) {
				changed.Store(true)
				l.logMoves(command)
			}
		})
	}
	writing.Wait()
	l.waves.after(changed.Load(), time.Now())
}

// mostLogged is the most nodes of a command whose moves are logged one by one. Events have all moves.
const mostLogged = 100

func (l *Loop) logMoves(command *storev1.MoveAssignments) {
	if len(command.GetNodes()) > mostLogged {
		l.cfg.Logger.Info("moves", "nodes", len(command.GetNodes()), "rev", command.GetTopologyRevision())
		return
	}
	for _, n := range command.GetNodes() {
		for _, m := range n.GetMoves() {
			l.cfg.Logger.Info("move", "action", enum.Word(m.GetAction()), "service", m.GetService(), "node", m.GetNode(), "pool", m.GetPool(), "reason", reasons.Text(m.GetReason()))
		}
	}
}

// safeModeSettles is how long nothing is moved after safe mode began.
const safeModeSettles = time.Second

// safeModeBegins reports whether safe mode began less than safeModeSettles ago. Nodes
// that lose the network together are marked silent at different times, since their
// heartbeats are not synchronized. Without a pause, services could move to a node that
// is unreachable but not marked yet.
func safeModeBegins(state *fsm.State, now time.Time) bool {
	mode := state.SafeMode()
	return mode != nil && now.Before(mode.GetStartTime().AsTime().Add(safeModeSettles))
}

// heldMove identifies a move that a restraint delays, and the reason.
type heldMove struct {
	node, service, why string
	action             v1.Action
}

// logHeld logs each held move once. It logs a move again if the reason changes.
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
