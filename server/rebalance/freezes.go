package rebalance

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/freeze"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// expireFreezes deletes freezes whose time has passed. Only the agents of frozen nodes depend
// on this, since they learn from the record that a freeze has ended. All other code
// compares the end of a freeze with the time.
func (l *Loop) expireFreezes(ctx context.Context) {
	now := l.cfg.Now()
	expired := func(f *v1.Freeze) bool { return !freeze.InForce(f, now) }
	if !l.freezes.waiting(time.Now()) && slices.ContainsFunc(l.cfg.Machine.State().Freezes(), expired) {
		l.propose(ctx, &l.freezes, fsm.Command(&storev1.DeleteFreezes{Expired: true}))
	}
}
