package follow_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func about(code, service, node string, more ...string) *v1.Reason {
	return reasons.New(code, append(more, "service", service, "node", node)...)
}

// bothEndWith checks the exit code of a wait for the drain of node-3, and of one for the rollout.
func bothEndWith(t *testing.T, want int, node func(*v1.Node), s *v1.Status) {
	t.Helper()
	for _, timeout := range []time.Duration{10 * time.Second, 2 * time.Minute} {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		_, settled := follow.Settled(ctx, 4, steps(step{status: s}), ignoreProgress)
		cancel()
		ctx, cancel = context.WithTimeout(t.Context(), timeout)
		_, empty := follow.Drained(ctx, "node-3", func(context.Context) (*v1.Node, *v1.Status, error) { return drained(node), withProblems(s), nil }, ignoreProgress)
		cancel()
		if exit.Code(settled) != want || exit.Code(empty) != want {
			t.Errorf("%v: exit codes %d and %d, not %d", reasons.Keys(s.GetSentences()), exit.Code(settled), exit.Code(empty), want)
		}
	}
}

func TestAFaultNeedsAnOperatorUnlessRosterMayEndIt(t *testing.T) {
	otherDrain := about(reasons.ServiceDraining, "jmap", "node-3")
	beside := []struct {
		sentences []*v1.Reason
		want      int
	}{
		{nil, exit.Blocked},
		{[]*v1.Reason{otherDrain}, exit.Blocked},
		{[]*v1.Reason{reasons.New(reasons.MoreReasons)}, exit.Blocked},
		{[]*v1.Reason{reasons.New(reasons.Frozen, "until", "2100-01-01T00:00:00Z")}, exit.Blocked},
		{[]*v1.Reason{reasons.With(reasons.New(reasons.SlotAtStake), reasons.New(reasons.PolicyOff))}, exit.Blocked},
		{[]*v1.Reason{about(reasons.ServiceCheckFails, "imap", "node-4")}, exit.Blocked},
		{[]*v1.Reason{about(reasons.ServiceCheckFails, "imap", "node-4", "replaceable", "true")}, exit.Deadline},
		{[]*v1.Reason{starts}, exit.Deadline},
		{[]*v1.Reason{reasons.New(reasons.SlotAtStake)}, exit.Deadline},
		{[]*v1.Reason{otherDrain, reasons.New(reasons.StartsPending, "services", "imap,pop3", "node", "node-4")}, exit.Deadline},
	}
	synctest.Test(t, func(t *testing.T) {
		for _, code := range []string{
			reasons.FloorBlocksMove, reasons.LastNodeOfStore, reasons.LastNodeInDNS, reasons.OthersUnproven,
			reasons.SickNodesNeedIt, reasons.LastValidCertificate, reasons.UsersNotBegun,
		} {
			for _, c := range beside {
				bothEndWith(t, c.want, serving, at(4, false, append(c.sentences, about(code, "imap", "node-3"))...))
			}
		}
	})
}

func TestARefusedSenderEndsOnlyTheWaitsThatItHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sends := func(n *v1.Node) { serving(n); n.Assignments[0].Service = "smtp-outbound" }
		s := at(4, false, reasons.New(reasons.SenderFault, "node", "node-4"))
		bothEndWith(t, exit.Deadline, sends, s)
		s.Rollout = &v1.Rollout{Waiting: s.GetSentences()}
		bothEndWith(t, exit.Blocked, sends, s)
	})
}

func TestUsersWithoutAnotherNodeEndAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hasUsers := func(n *v1.Node) { serving(n); n.UserGroups = 5 }
		move := reasons.New(reasons.UsersMove)
		bothEndWith(t, exit.Deadline, hasUsers, at(4, false, move))
		bothEndWith(t, exit.Blocked, hasUsers, at(4, false, reasons.With(move, reasons.New(reasons.NoNodeForUsers))))
	})
}

func TestHeldMailEndsAWaitUnlessItMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			held  uint32
			moves bool
			want  int
		}{{1, false, exit.Blocked}, {0, false, exit.Deadline}, {1, true, exit.Deadline}} {
			s := at(4, false, about(reasons.ServiceQueued, "imap", "node-3", "messages", "2"),
				reasons.New(reasons.QueueLeft, "node", "node-3", "messages", "2", "held", reasons.NumberOrEmpty(c.held)))
			if c.moves {
				s.Sentences = append(s.Sentences, reasons.New(reasons.QueueMoving, "node", "node-3", "messages", "2"))
			}
			bothEndWith(t, c.want, func(n *v1.Node) {
				serving(n)
				n.Assignments[0].Wanted, n.Reports[0].QueuedMessages = v1.Wanted_WANTED_DRAINING, new(uint32(2))
				n.Daemons = []*v1.DaemonReport{{Queue: &v1.QueueSummary{Messages: 2, Held: c.held}}}
			}, s)
		}
	})
}

func TestADrainWithoutASpareWaitsForTheNodeThatAMaintenanceBringsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := at(4, false, reasons.New(reasons.FloorShort, "service", "imap"))
		read := func(context.Context) (*v1.Node, *v1.Status, error) { return drained(serving), withProblems(s), nil }
		for phase, want := range map[v1.MaintenancePhase]int{maintenance.Working: exit.Deadline, maintenance.Done: exit.Blocked} {
			s.Maintenance = &v1.Maintenance{State: maintenance.Running, Connected: true, Nodes: []*v1.MaintenanceNode{{Node: "node-4", Phase: phase}}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			_, err := follow.Drained(ctx, "node-3", read, ignoreProgress)
			cancel()
			if exit.Code(err) != want {
				t.Errorf("node-4 is %s: %v", phase, err)
			}
		}
	})
}

func TestACheckMayPassWhileItHoldsAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for passesAfter, want := range map[time.Duration]int{30 * time.Second: exit.OK, time.Hour: exit.Blocked} {
			began := time.Now()
			read := func(context.Context) (*v1.Status, error) {
				return withProblems(at(4, time.Since(began) > passesAfter, about(reasons.OthersUnproven, "imap", "node-3"))), nil
			}
			if _, err := follow.Settled(t.Context(), 4, read, ignoreProgress); exit.Code(err) != want {
				t.Errorf("after %s: %v", passesAfter, err)
			}
		}
	})
}

func TestAFloorWaitsForTheNodeThatAMaintenanceBringsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := at(4, false, about(reasons.FloorBlocksMove, "imap", "node-3"))
		s.Maintenance = &v1.Maintenance{State: maintenance.Running, Connected: true, Nodes: []*v1.MaintenanceNode{{Node: "node-4", Phase: maintenance.Working}}}
		bothEndWith(t, exit.Deadline, serving, s)
		s.Maintenance.Connected = false
		bothEndWith(t, exit.Blocked, serving, s)
		s.Maintenance.Connected, s.Maintenance.Nodes[0].Phase = true, maintenance.Pending
		bothEndWith(t, exit.Blocked, serving, s)
	})
}

func TestACheckMayPassWhileAFloorHoldsAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for sick, want := range map[string]int{"imap": exit.OK, "jmap": exit.Blocked} {
			began := time.Now()
			read := func(context.Context) (*v1.Status, error) {
				passed := time.Since(began) > 30*time.Second
				return withProblems(at(4, passed, about(reasons.FloorBlocksMove, "imap", "node-3"), about(reasons.ServiceCheckFails, sick, "node-4"))), nil
			}
			if _, err := follow.Settled(t.Context(), 4, read, ignoreProgress); exit.Code(err) != want {
				t.Errorf("beside a sick %s: %v", sick, err)
			}
		}
	})
}
