package follow_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// heldBy returns a status of revision 4 in which a move waits for something.
func heldBy(why *v1.Reason) *v1.Status {
	return at(4, false, reasons.With(reasons.New(reasons.MoveHeld, "action", "start", "service", "imap", "node", "node-3"), why))
}

func TestAWaitEndsWhenOnlyAnOperatorCanEndIt(t *testing.T) {
	paused := at(4, false)
	paused.Rollout = &v1.Rollout{Pause: &v1.Pause{}}
	frozen := func(d time.Duration) *v1.Status {
		return heldBy(reasons.New(reasons.Frozen, "scope", "all", "until", reasons.Time(time.Now().Add(d))))
	}
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			status *v1.Status
			want   int
		}{
			"a paused rollout":                 {paused, exit.Blocked},
			"a plan that needs approval":       {heldBy(reasons.New(reasons.PolicyNeedsApproval, "policy", "rebalance")), exit.Blocked},
			"a freeze beyond the deadline":     {frozen(time.Hour), exit.Blocked},
			"a freeze that ends before it":     {frozen(time.Second), exit.Deadline},
			"something that may end by itself": {heldBy(reasons.New(reasons.CanaryFirst)), exit.Deadline},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			_, err := follow.Settled(ctx, 4, steps(step{status: c.status}), ignoreProgress)
			cancel()
			if exit.Code(err) != c.want {
				t.Errorf("%s: exit code %d, not %d: %v", name, exit.Code(err), c.want, err)
			}
		}
	})
}

// A node that restarts blocks the wait only for a moment.
func TestATemporaryObstacleDoesNotEndAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		heldReason := heldBy(reasons.New(reasons.PolicyNeedsApproval))
		if _, err := follow.Settled(t.Context(), 4, steps(step{status: heldReason}, step{status: heldReason}, step{status: at(4, true)}), ignoreProgress); err != nil {
			t.Error(err)
		}
	})
}

func TestADrainThatCannotEndIsNotWaitedFor(t *testing.T) {
	short := &v1.Status{Sentences: []*v1.Reason{reasons.New(reasons.FloorShort, "service", "imap", "floor", "1", "got", "0")}}
	paused := &v1.Status{Rollout: &v1.Rollout{Pause: &v1.Pause{}}}
	observes := func(n *v1.Node) { serving(n); n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE }
	drains := func(n *v1.Node) { serving(n); n.Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING }
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			node   func(*v1.Node)
			status *v1.Status
			want   int
		}{
			"nobody else can serve":         {serving, short, exit.Blocked},
			"the rollout is paused":         {serving, paused, exit.Blocked},
			"its agent only observes":       {observes, &v1.Status{}, exit.Blocked},
			"it drains in a paused rollout": {drains, paused, exit.Deadline},
			"others are about to serve":     {serving, &v1.Status{}, exit.Deadline},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			read := func(context.Context) (*v1.Node, *v1.Status, error) { return drained(c.node), c.status, nil }
			_, err := follow.Drained(ctx, "node-3", read, ignoreProgress)
			cancel()
			if exit.Code(err) != c.want {
				t.Errorf("%s: exit code %d, not %d: %v", name, exit.Code(err), c.want, err)
			}
		}
	})
}
