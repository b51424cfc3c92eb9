package rebalance

import (
	"context"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/proto/enum"
	"roster/proto/reasons"
	"roster/server/session"
)

// pass proposes the next wave, if there is one.
func (l *Loop) pass(ctx context.Context, view *session.Liveness) {
	now, clock := l.cfg.Now(), time.Now()
	state := l.cfg.Machine.State()
	topology := l.topology(state)
	if topology == nil || l.waves.held(clock) || safeModeBegins(state, now) || !l.place(state, now) {
		return
	}
	looking := planner.Cluster(state, topology, now).Rollout(topology, l.target)
	looking.Heard = heardNodes(state, view, clock)
	// A canary passes after a certain time. So check it even if nothing else is left to
	// do.
	if l.canary(ctx, state, looking) || l.done || tooEarly(state, l.target, l.cfg.Quiet, now) {
		return
	}
	step := rollout.Next(looking)
	l.logHeld(step.Held)
	if l.waitsForUnheard(state, looking, step, clock) {
		return
	}
	if len(step.Moves) == 0 && !partsDiffer(state, step.Parts) {
		l.done = step.Done
		l.settle(ctx, state, looking, step, now)
		return
	}
	if l.waitsForReturning(state, topology.GetPolicy(), now) {
		return
	}
	done := l.propose(ctx, fsm.Command(wave(state, step)))
	l.waves.after(done, time.Now())
	if !done {
		return
	}
	for _, m := range step.Moves {
		l.cfg.Logger.Info("move", "action", enum.Word(m.GetAction()), "service", m.GetService(), "node", m.GetNode(), "pool", m.GetPool(), "reason", reasons.Text(m.GetReason()))
	}
}

// place computes the placement, and reports whether there is one. It keeps the previous
// placement if neither the state nor the time has changed anything that matters.
func (l *Loop) place(state *fsm.State, now time.Time) bool {
	policy := l.topology(state).GetPolicy()
	if l.placed != state.LoopIndex() {
		l.restless = timeDependentNodes(state.Nodes(), policy, now)
	} else if timeHash(l.restless, policy, now) == l.verdict {
		return l.target != nil
	}
	l.placed, l.verdict, l.done = state.LoopIndex(), timeHash(l.restless, policy, now), false
	own := l.topology(state)
	target, err := placement.Place(planner.Cluster(state, own, now).Placement(own))
	l.target = target
	if err == nil {
		l.unplaced = ""
		return true
	}
	l.target = nil
	if err.Error() != l.unplaced {
		l.unplaced = err.Error()
		l.cfg.Logger.Error("nothing can be placed", "rev", state.Topology().GetRevision(), "error", err)
	}
	return false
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
