package leader

import (
	"time"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/status/review"
)

// withEvidence corrects what a canary's own health gives by the evidence from outside. A new fault
// restarts the bake. The result and next are nil if nothing changes.
func withEvidence(next *storev1.SettleCanary, state *fsm.State, now time.Time) *storev1.SettleCanary {
	c := state.RolloutOrder().GetCanary()
	if next.GetFailure() != nil || c.GetFailure() != nil {
		return next
	}
	work := review.In(state).Canary(c, state.Topology())
	faulty := work.NewFault() != nil
	switch {
	case faulty && c.GetHealthyTime() != nil:
		return &storev1.SettleCanary{}
	case faulty:
		return nil
	case next.GetPassed() && work.Awaited(now) != nil:
		return nil
	}
	return next
}
