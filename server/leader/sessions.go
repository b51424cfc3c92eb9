package leader

import (
	"context"
	"time"

	"roster/fsm"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/load/even"
)

// evenOutSessions judges the sessions of each node, and evens them out, until ctx ends. Members fetch the
// result from the board.
func (l *Loop) evenOutSessions(ctx context.Context, board *load.Board) {
	var evener even.Evener
	for pause.For(ctx, even.Every*time.Duration(load.Stride(l.cfg.Machine.State().NodeCount()))) {
		state, clock := l.cfg.Machine.State(), time.Now()
		verdicts := func(plan string) v1.PlanState { return load.DecisionOn(state, plan).GetState() }
		decision := evener.Decide(even.Groups(state, board.All(clock), l.cfg.Now()), verdicts, clock)
		board.PutEvening(decision)
		for _, e := range decision.Events {
			l.cfg.Logger.Info("sessions", "event", e.GetKind(), "service", e.GetService(), "nodes", e.GetNodes(), "ended", e.GetEnded(), "reason", reasons.Text(e.GetReason()))
			l.write(ctx, fsm.Command(e))
		}
	}
}
