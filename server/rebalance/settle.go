package rebalance

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/proto/pause"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// settle records that the operator's last order is finished. Nothing is left to do, or
// only moves that cannot be made. The order is not finished while a freeze, safe mode,
// a pause or a canary delays moves. settle does this once per state.
//
// It also deletes approvals that no longer apply. They must not permit moves after a
// later loss.
func (l *Loop) settle(ctx context.Context, state *fsm.State, looking rollout.View, step rollout.Step, now time.Time) {
	open := state.RolloutOrder().GetOpen()
	if open && (state.RolloutOrder().GetPause() != nil || state.RolloutOrder().GetCanary() != nil) {
		return
	}
	if !open && len(state.Approvals()) == 0 || l.settles.held(time.Now()) || l.settled == state.LoopIndex() {
		return
	}
	// The rollout ends no service because of a node that it does not hear. A new leader has
	// heard no nodes yet.
	unheard := func(n *v1.Node) bool {
		return n.GetState() != v1.NodeState_NODE_STATE_DOWN && !looking.Heard(n.GetId())
	}
	if !step.Done && (waits(state, step, now) || moving(looking) || slices.ContainsFunc(looking.Nodes, unheard)) {
		return
	}
	var void []string
	for _, a := range state.Approvals() {
		if looking.Obsolete(a) {
			void = append(void, a.GetId())
		}
	}
	done := l.propose(ctx, fsm.Command(&storev1.SettleRollout{
		Revision: state.Topology().GetRevision(), Order: state.RolloutOrder().GetOrder(), Void: void,
	}))
	l.settles.after(done, time.Now())
	if done || !open {
		l.settled = state.LoopIndex()
	}
}

// waits reports whether a freeze or safe mode delays moves of the operator's order.
// Repairs are not part of the order, and moves that wait for approval do not count
// either.
func waits(state *fsm.State, step rollout.Step, now time.Time) bool {
	return slices.ContainsFunc(step.Held, func(h rollout.Held) bool {
		return h.Move.GetCause() != v1.Cause_CAUSE_REPAIR && (state.SafeMode() != nil || slices.ContainsFunc(state.Freezes(), func(f *v1.Freeze) bool {
			return freeze.InForce(f, now) && freeze.Covers(f.GetScope(), state.Node(h.Move.GetNode()), h.Move)
		}))
	})
}

// moving reports whether a service is still starting or draining within its time limit.
// A lost service that is no longer wanted also counts until its time to start has
// passed, since it is stopped only then.
func moving(looking rollout.View) bool {
	now, policy := looking.Now, looking.Topology.GetPolicy()
	wanted, standIns := looking.Target.Wanted(looking.Topology), looking.Target.StandInServices()
	for _, n := range looking.Nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			continue
		}
		for _, a := range n.GetAssignments() {
			switch {
			case a.GetWanted() == v1.Wanted_WANTED_DRAINING:
				if now.Before(effect.DrainEnds(n, a).Add(rollout.StopGrace)) {
					return true
				}
			case record.Ready(n, a.GetService()):
			case !record.Lost(n, a.GetService(), policy, now):
				return true
			case wanted[n.GetId()][a.GetService()] == "" && standIns[n.GetId()][a.GetService()] == "" && record.MayStillStart(n, a, record.Report(n, a.GetService()), policy, now):
				return true
			}
		}
	}
	return false
}

const (
	firstPause   = 100 * time.Millisecond
	longestPause = 2 * time.Second
)

// backoff is a retry backoff for proposals that were refused or changed nothing. Even a
// refused command is a log entry, and wakes the loop again. The pause doubles until a
// proposal changes something.
type backoff struct {
	until time.Time
	tries int
}

func (b *backoff) held(now time.Time) bool { return now.Before(b.until) }

// after records the result of a proposal.
func (b *backoff) after(done bool, now time.Time) {
	if done {
		*b = backoff{}
		return
	}
	b.until = now.Add(pause.Doubled(firstPause, longestPause, b.tries))
	b.tries++
}

// canary records the result of the canary nodes, which get a rollout first. They work,
// they have worked for long enough, or they have failed. It reports whether the state
// changed.
func (l *Loop) canary(ctx context.Context, state *fsm.State, looking rollout.View) bool {
	order := state.RolloutOrder()
	if !order.GetOpen() || order.GetCanary() == nil || order.GetPause() != nil || l.canaries.held(time.Now()) {
		return false
	}
	verdict := rollout.EvaluateCanary(looking)
	if verdict == nil {
		return false
	}
	verdict.Revision, verdict.Order = state.Topology().GetRevision(), order.GetOrder()
	done := l.propose(ctx, fsm.Command(verdict))
	l.canaries.after(done, time.Now())
	switch {
	case !done:
	case verdict.GetFailure() != nil:
		l.cfg.Logger.Warn("the canary failed", "rev", verdict.GetRevision(), "reason", reasons.Text(verdict.GetFailure()))
	case verdict.GetPassed():
		l.cfg.Logger.Info("the canary was well, the rest follows", "rev", verdict.GetRevision())
	}
	return done
}
