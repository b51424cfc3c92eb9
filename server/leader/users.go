package leader

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/whatif"
	"roster/internal/node"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// MoveUsers keeps the tables of users up to date until ctx ends. It runs beside Run, because logins
// wait for it, and because a fence waits for answers of members.
func (l *Loop) MoveUsers(ctx context.Context, members Members) error {
	fenced, seen := time.Now(), uint64(0)
	for rest := time.Duration(0); pause.For(ctx, rest); {
		state, began := l.cfg.Machine.State(), time.Now()
		changed, _ := state.ChangedNodes(seen)
		rest = l.cfg.Tick
		if len(state.UserTables()) == 0 && !slices.ContainsFunc(changed, func(n *v1.Node) bool { return node.Users(n) != nil }) {
			seen = state.Index()
			continue
		}
		topology, now := l.cfg.Timings.Over(state.Effective()), l.cfg.Now()
		users := planner.Cluster(state, topology, now).Users()
		users.Trials = review.Trials(state)
		users.Tests = review.Tests(state, now)
		next := users.Next(whatif.Fencing{
			Age:             began.Sub(fenced),
			NeededForQuorum: newMaintenanceView(ctx, state, topology, members, now).site.NeededForQuorum,
		})
		if next != nil || slices.ContainsFunc(state.UserTables(), loginsWait) {
			rest = min(max(l.cfg.Tick/5, 3*time.Since(began)), l.cfg.Tick)
		}
		if next == nil {
			continue
		}
		before := state.UserTable(next.GetStore())
		l.write(ctx, fsm.Command(&storev1.PutUserTable{Table: next, ExpectedVersion: before.GetVersion()}))
		if before.GetFence().GetId() != next.GetFence().GetId() {
			fenced = time.Now()
		}
	}
	return ctx.Err()
}

// loginsWait reports whether a planned move of a table has not ended.
func loginsWait(t *v1.UserTable) bool { return len(t.GetMoving()) > 0 || t.GetTests().GetVisiting() }
