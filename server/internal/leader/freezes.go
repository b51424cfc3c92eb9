package leader

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/freeze"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// expireFreezes deletes expired freezes. Only agents depend on the deletion, which tells
// them that a freeze has ended. All other code checks the freeze's end time.
func (l *Loop) expireFreezes(ctx context.Context) {
	now := l.cfg.Now()
	expired := func(f *v1.Freeze) bool { return !freeze.InForce(f, now) }
	if !l.freezes.waiting(time.Now()) && slices.ContainsFunc(l.cfg.Machine.State().Freezes(), expired) {
		l.propose(ctx, &l.freezes, fsm.Command(&storev1.DeleteFreezes{Expired: true}))
	}
}
