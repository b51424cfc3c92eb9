package follow_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// heldBy returns a status of revision 4 in which a move waits for something.
func heldBy(why *v1.Reason) *v1.Status {
	return at(4, false, reasons.With(reasons.New(reasons.MoveHeld, "action", "start", "service", "imap", "node", "node-3"), why))
}

var (
	blocks = reasons.New(reasons.FloorBlocksMove, "action", "drain", "service", "imap", "node", "node-3", "ready", "1", "floor", "1")
	starts = reasons.New(reasons.ServiceStarting, "service", "imap", "node", "node-4")
)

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
			"safe mode":                        {heldBy(reasons.New(reasons.SafeModeHolds)), exit.Blocked},
			"a freeze file":                    {heldBy(reasons.New(reasons.NodeFrozenByHost, "node", "node-3")), exit.Blocked},
			"an agent that is ahead":           {heldBy(reasons.New(reasons.NodeAhead, "node", "node-3")), exit.Blocked},
			"never_stop":                       {heldBy(reasons.New(reasons.ServiceNeverStopped, "node", "node-3")), exit.Blocked},
			"a cordoned member":                {at(4, false, reasons.With(reasons.New(reasons.StartsWaitForNode, "node", "node-3"), reasons.New(reasons.NodeCordoned))), exit.Blocked},
			"a floor that blocks":              {at(4, false, blocks), exit.Blocked},
			"a floor and a start":              {at(4, false, blocks, starts), exit.Deadline},
			"a floor without nodes":            {at(4, false, reasons.With(reasons.New(reasons.FloorBroken, "service", "imap"), reasons.New(reasons.FloorShort))), exit.Blocked},
			"a floor being restored":           {at(4, false, reasons.New(reasons.FloorBroken, "service", "imap")), exit.Deadline},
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
	hasDrained := func(n *v1.Node) { drains(n); n.Reports[0].State = v1.ServiceState_SERVICE_STATE_DRAINED }
	dead := func(n *v1.Node) { serving(n); n.State = v1.NodeState_NODE_STATE_DOWN }
	deadWithQueue := func(n *v1.Node) { n.State, n.Reports[0].QueuedMessages = v1.NodeState_NODE_STATE_DOWN, new(uint32(3)) }
	neverStops := func(n *v1.Node) {
		serving(n)
		n.Claims = &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", NeverStop: true}}}
	}
	elsewhere := func(service string) *v1.Status {
		return at(4, false, reasons.With(reasons.New(reasons.MoveHeld, "action", "start", "service", service, "node", "node-4"), reasons.New(reasons.SafeModeHolds)))
	}
	synctest.Test(t, func(t *testing.T) {
		frozen := &v1.Status{Freezes: []*v1.Freeze{{Scope: "service:imap", ExpireTime: timestamppb.New(time.Now().Add(24 * time.Hour))}}}
		for name, c := range map[string]struct {
			node   func(*v1.Node)
			status *v1.Status
			want   int
		}{
			"nobody else can serve":         {serving, short, exit.Blocked},
			"the rollout is paused":         {serving, paused, exit.Blocked},
			"its agent only observes":       {observes, &v1.Status{}, exit.Blocked},
			"it drains in a paused rollout": {drains, paused, exit.Deadline},
			"it is down":                    {dead, &v1.Status{}, exit.Blocked},
			"it is down with queued mail":   {deadWithQueue, &v1.Status{}, exit.Blocked},
			"its stop is paused":            {hasDrained, paused, exit.Blocked},
			"its stop is frozen":            {hasDrained, frozen, exit.Blocked},
			"its service must never stop":   {neverStops, &v1.Status{}, exit.Blocked},
			"its replacement is held":       {serving, elsewhere("imap"), exit.Blocked},
			"another service is held":       {serving, elsewhere("jmap"), exit.Deadline},
			"a floor blocks it":             {serving, at(4, false, blocks), exit.Blocked},
			"a floor waits for a start":     {serving, at(4, false, blocks, starts), exit.Deadline},
			"others are about to serve":     {serving, &v1.Status{}, exit.Deadline},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			read := func(context.Context) (*v1.Node, *v1.Status, error) {
				return drained(c.node), withProblems(c.status), nil
			}
			_, err := follow.Drained(ctx, "node-3", read, ignoreProgress)
			cancel()
			if exit.Code(err) != c.want {
				t.Errorf("%s: exit code %d, not %d: %v", name, exit.Code(err), c.want, err)
			}
		}
	})
}
