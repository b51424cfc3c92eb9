package leader

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/fsm/freeze"
	"roster/fsm/rollout"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// settleRollout records that the operator's last order is finished. An order is finished
// when no possible move remains. It stays open while a freeze, safe mode, a pause or a
// canary delays moves. settleRollout writes at most once per state.
//
// It also deletes obsolete approvals, so that they cannot permit moves after a later
// failure.
func (l *Loop) settleRollout(ctx context.Context, state *fsm.State, view rollout.View, step rollout.Step, now time.Time) {
	open := state.RolloutOrder().GetOpen()
	if open && (state.RolloutOrder().GetPause() != nil || state.RolloutOrder().GetCanary() != nil) {
		return
	}
	if !open && len(state.Approvals()) == 0 || l.settles.waiting(time.Now()) || l.settled == state.LoopIndex() {
		return
	}
	// An unheard node can delay moves that stop services, so the order may be unfinished
	// although there are no moves. To a new leader, all nodes are unheard at first.
	unheard := func(n *v1.Node) bool {
		return n.GetState() != v1.NodeState_NODE_STATE_DOWN && !view.Heard(n.GetId())
	}
	if !step.Done && (orderIsHeld(state, step, now) || moving(view) || slices.ContainsFunc(view.Nodes, unheard)) {
		return
	}
	void := slice.Map(slice.Filter(state.Approvals(), view.Obsolete), (*v1.Approval).GetId)
	done := l.propose(ctx, &l.settles, fsm.Command(&storev1.SettleRollout{
		Revision: state.Topology().GetRevision(), Order: state.RolloutOrder().GetOrder(), Void: void,
	}))
	if done || !open {
		l.settled = state.LoopIndex()
	}
}

// orderIsHeld reports whether a freeze or safe mode delays moves of the operator's order.
// Repairs are not part of the order, and moves that wait for approval do not count
// either.
func orderIsHeld(state *fsm.State, step rollout.Step, now time.Time) bool {
	return slices.ContainsFunc(step.Held, func(h rollout.Held) bool {
		return h.Move.GetCause() != v1.Cause_CAUSE_REPAIR && (state.SafeMode() != nil || slices.ContainsFunc(state.Freezes(), func(f *v1.Freeze) bool {
			return freeze.InForce(f, now) && freeze.Covers(f.GetScope(), state.Node(h.Move.GetNode()), h.Move)
		}))
	})
}

// moving reports whether a service is still starting or draining within its time limit.
// A lost service that the target no longer wants also counts until its start timeout
// expires, since the rollout stops the service only then.
func moving(view rollout.View) bool {
	now, policy := view.Now, view.Topology.GetPolicy()
	wanted, standIns := view.Target.Wanted(view.Topology), view.Target.StandInServices()
	for _, n := range view.Nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			continue
		}
		for _, a := range n.GetAssignments() {
			switch {
			case a.GetWanted() == v1.Wanted_WANTED_DRAINING:
				if now.Before(effect.DrainEnds(n, a).Add(rollout.StopGrace)) {
					return true
				}
			case health.Working(n, a.GetService()):
			case !health.Lost(n, a.GetService(), policy, now):
				return true
			case wanted[n.GetId()][a.GetService()] == "" && standIns[n.GetId()][a.GetService()] == "" && node.MayStillStart(n, a, node.Report(n, a.GetService()), policy, now):
				return true
			}
		}
	}
	return false
}

// settleCanary records the progress of a rollout's canary nodes: they have begun to
// work, have passed the bake time, or have failed. It reports whether the state changed.
func (l *Loop) settleCanary(ctx context.Context, state *fsm.State, view rollout.View) bool {
	order := state.RolloutOrder()
	if !order.GetOpen() || order.GetCanary() == nil || order.GetPause() != nil || l.canaries.waiting(time.Now()) {
		return false
	}
	result := withEvidence(rollout.EvaluateCanary(view), state, view.Now)
	if result == nil {
		return false
	}
	result.Revision, result.Order = state.Topology().GetRevision(), order.GetOrder()
	done := l.propose(ctx, &l.canaries, fsm.Command(result))
	switch {
	case !done:
	case result.GetFailure() != nil:
		l.cfg.Logger.Warn("the canary failed", "rev", result.GetRevision(), "reason", reasons.Text(result.GetFailure()))
	case result.GetPassed():
		l.cfg.Logger.Info("the canary passed; the other nodes follow", "rev", result.GetRevision())
	}
	return done
}

// expireFreezes deletes expired freezes. Only agents depend on the deletion, which tells
// them that a freeze has ended. All other code checks the freeze's end time.
func (l *Loop) expireFreezes(ctx context.Context) {
	now := l.cfg.Now()
	expired := func(f *v1.Freeze) bool { return !freeze.InForce(f, now) }
	if !l.freezes.waiting(time.Now()) && slices.ContainsFunc(l.cfg.Machine.State().Freezes(), expired) {
		l.propose(ctx, &l.freezes, fsm.Command(&storev1.DeleteFreezes{Expired: true}))
	}
}
