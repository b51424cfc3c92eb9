package leader

import (
	"context"
	"time"

	"roster/fsm"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/load"
	"roster/server/internal/load/even"
)

// evenOutSessions judges the sessions of each node, and evens them out, until ctx ends. Members fetch the
// result from the board.
func (l *Loop) evenOutSessions(ctx context.Context, board *load.Board) {
	var evener even.Evener
	for pause.For(ctx, even.Every*time.Duration(load.Stride(l.cfg.Machine.State().NodeCount()))) {
		state, clock := l.cfg.Machine.State(), time.Now()
		verdicts := func(plan string) v1.PlanState { return verdictOn(state, plan) }
		decision := evener.Decide(even.Groups(state, board.All(clock), l.cfg.Now()), verdicts, clock)
		board.PutEvening(decision)
		for _, e := range decision.Events {
			l.cfg.Logger.Info("sessions", "event", e.GetKind(), "service", e.GetService(), "nodes", e.GetNodes(), "ended", e.GetEnded(), "reason", reasons.Text(e.GetReason()))
			l.write(ctx, fsm.Command(e))
		}
	}
}

// verdictOn returns the operator's last decision on a plan to end sessions. Such a plan lasts only for one
// leader's term, so its event is the only record.
func verdictOn(state *fsm.State, plan string) v1.PlanState {
	events, _, _ := state.LastEvents(0, 1, func(e *v1.Event) bool { // only another index can fail
		isVerdict := e.GetKind() == fsm.EventPlanApproved || e.GetKind() == fsm.EventPlanRejected
		return isVerdict && e.GetMessage().GetArgs()["plan"] == plan
	})
	switch {
	case len(events) == 0:
		return v1.PlanState_PLAN_STATE_PENDING
	case events[0].GetKind() == fsm.EventPlanApproved:
		return v1.PlanState_PLAN_STATE_APPROVED
	}
	return v1.PlanState_PLAN_STATE_REJECTED
}
