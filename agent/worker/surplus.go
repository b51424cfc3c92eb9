package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/agent/decide"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/agent/worker/sessions"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// orderKeptFor is how long an attempt is remembered without its order, which another member may not have yet.
const orderKeptFor = time.Minute

var (
	errSharedPort     = errors.New("another service has the same port, and the agent cannot tell their sessions apart")
	errUnsafeProtocol = errors.New("it may not be safe")
)

// evening is the agent's part of one attempt to even out the sessions of a service.
type evening struct {
	id      uint64
	surplus mailserver.Surplus
	// ordered is when the last acknowledgement had its order.
	ordered time.Time
	round   decide.Round
	ended   int
	// isSafe is true once the protocol is known to allow the end of a quiet session.
	isSafe bool
	// refusal is why the last sessions that were due could not end.
	refusal v1.SessionRefusal
}

// followSessionOrders ends the quiet sessions that the leader orders, until ctx ends. It runs beside
// the steps, which are seconds apart while a service serves.
func (w *Worker) followSessionOrders(ctx context.Context, s *service) {
	var e *evening
	for pause.For(ctx, w.host.Ticks.Until(decide.CountEvery)) {
		ack, _ := w.host.Monitor.LastAck()
		order := slice.Find(ack.GetSessionOrders(), (*v1.SessionOrder).GetService, s.name)
		if order == nil {
			if e != nil && time.Since(e.ordered) > orderKeptFor {
				e = nil
				w.meter.PutProgress(s.name, nil)
			}
			continue
		}
		if e == nil || e.id != order.GetAttempt() {
			e = &evening{id: order.GetAttempt(), surplus: w.surplusOf(s, order.GetIdleDuration().AsDuration()), round: decide.Missed(order)}
		}
		e.ordered = time.Now()
		w.followOrder(ctx, s, e, order)
	}
}

func (w *Worker) surplusOf(s *service, idle time.Duration) mailserver.Surplus {
	if own, has := mailserver.As[mailserver.SurplusView](w.server); has {
		return own.Surplus(s.name, idle)
	}
	if own, has := madeUp(w.server, s.name); has {
		return own
	}
	// The command end_sessions is not used. It was written for a node that loses all its sessions.
	return &sessions.Surplus{Server: known.SessionProcesses(), Idle: idle}
}

// followOrder takes one turn, and gives the totals to the next heartbeat.
func (w *Worker) followOrder(ctx context.Context, s *service, e *evening, order *v1.SessionOrder) {
	is := w.health.Standings()[slices.Index(w.services, s)]
	open, logins, err := e.surplus.Count(ctx, w.endpointsOf(s, is.Report.GetPid()))
	var due, limit int
	e.round, due, limit = e.round.Next(order, open, time.Now())
	if due > 0 {
		err = w.endSurplus(ctx, s, e, due, limit)
	}
	if err != nil && e.refusal != refusalFor(err) && ctx.Err() == nil {
		w.host.Log.Warn("quiet sessions could not be ended", "service", s.name, "error", err)
	}
	if err != nil || due > 0 {
		e.refusal = refusalFor(err)
	}
	w.meter.PutProgress(s.name, &v1.SessionProgress{
		Attempt: e.id, Ended: uint32(e.ended), Refusal: e.refusal,
		Arrived: uint32(logins.Arrived), Slow: uint32(logins.Slow), Stayed: uint32(logins.Stayed),
	})
}

func refusalFor(err error) v1.SessionRefusal {
	switch {
	case err == nil:
		return v1.SessionRefusal_SESSION_REFUSAL_UNSPECIFIED
	case errors.Is(err, errUnsafeProtocol):
		return v1.SessionRefusal_SESSION_REFUSAL_PROTOCOL
	case errors.Is(err, errSharedPort):
		return v1.SessionRefusal_SESSION_REFUSAL_SHARED_PORT
	}
	return v1.SessionRefusal_SESSION_REFUSAL_ERROR
}

// endSurplus ends the sessions of one turn, if that is allowed and safe.
func (w *Worker) endSurplus(ctx context.Context, s *service, e *evening, due, limit int) error {
	if !e.isSafe {
		if err := s.refuseQuietEnds(ctx); err != nil {
			return fmt.Errorf("%w: %w", errUnsafeProtocol, err)
		}
		e.isSafe = true
	}
	w.host.RefreshFreeze()
	goal, _ := w.host.Goals.GoalOf(w.name)
	ack, acked := w.host.Monitor.LastAck()
	all := w.health.Standings()
	switch is := all[slices.Index(w.services, s)]; {
	case !decide.MayEndSurplus(goal, is, ack, acked, time.Now()):
		return nil
	case decide.SharesPort(is, all):
		return errSharedPort
	}
	ended, err := e.surplus.End(ctx, due, limit)
	e.round.Ended += ended
	e.ended += ended
	return err
}
