package leader

import (
	"context"
	"time"

	"roster/fsm"
	"roster/fsm/rollout"
	"roster/proto/reasons"
)

// settleCanary records the progress of a rollout's canary nodes: they have begun to
// work, have passed the bake time, or have failed. It reports whether the state changed.
func (l *Loop) settleCanary(ctx context.Context, state *fsm.State, view rollout.View) bool {
	order := state.RolloutOrder()
	if !order.GetOpen() || order.GetCanary() == nil || order.GetPause() != nil || l.canaries.waiting(time.Now()) {
		return false
	}
	result := rollout.EvaluateCanary(view)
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
