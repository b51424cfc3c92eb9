package worker

import (
	"context"
	"errors"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/decide"
	"roster/agent/health/probe"
	"roster/agent/mailserver/known"
	"roster/agent/worker/sessions"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// quickCheck is how long a round that ends sessions waits for a new check. A check that takes longer
// still waits for its store, so the last result holds.
const quickCheck = 500 * time.Millisecond

// pausedAfter is a time that this wait takes only on a host that was paused meanwhile.
const pausedAfter = 3 * time.Second

// endSickSessions ends the sessions of a service whenever a member orders that, until ctx ends. It
// runs beside the steps, which may wait for a daemon that hangs.
func (w *Worker) endSickSessions(ctx context.Context, s *service) {
	var ender *sessions.Ender
	var ordered time.Time
	// Each agent has its own ticks, so the nodes of a store do not check it at the same moment.
	for wait := w.host.Ticks.Until(decide.CountEvery); pause.For(ctx, wait); {
		is, ends := w.sickStanding(s)
		if wait = decide.CountEvery; !ends {
			ender, wait = nil, w.host.Ticks.Until(decide.CountEvery)
			if left := time.Until(is.SessionsEndAt()); left > 0 {
				wait = min(wait, left)
			}
			continue
		}
		if ender == nil {
			ender, ordered = &sessions.Ender{Server: known.SessionProcesses(), Remote: true}, time.Now()
		}
		if err := w.endSickShare(ctx, s, is.Report, ender, ordered); err != nil && ctx.Err() == nil {
			w.host.Log.Warn("sessions could not be ended", "service", s.name, "error", err)
			wait = decide.EndWithin // each round costs a check
		}
	}
}

// sickStanding returns the standing of a service, and whether its sessions must end now.
func (w *Worker) sickStanding(s *service) (is decide.Standing, ends bool) {
	goal, _ := w.host.Goals.GoalOf(w.name)
	all := w.health.Standings()
	is = all[slices.Index(w.services, s)]
	return is, decide.EndsSickSessions(goal, is, all, time.Now())
}

// endSickShare ends one round's share of the sessions, unless the check or probe passes again.
//
// Sessions that may still work end slowly, and with a goodbye. For example, a daemon at its limit of logins fails
// its probe, and recovers when some have left. If the daemon answers no client, all end at once.
func (w *Worker) endSickShare(ctx context.Context, s *service, r *v1.ServiceReport, ender *sessions.Ender, ordered time.Time) error {
	view, endpoints := w.sessionView(), w.endpointsOf(s, r.GetPid())
	count, err := view.Remote(endpoints, int(r.GetSessions()))
	if err != nil {
		return err
	}
	asked, hangs := time.Now(), r.GetState() == v1.ServiceState_SERVICE_STATE_FAILING
	if count == 0 || !w.failsAgain(ctx, s, hangs, ordered) {
		return nil
	}
	if time.Since(asked) > pausedAfter {
		return nil // the daemon may have recovered since
	}
	if _, ends := w.sickStanding(s); !ends {
		return nil // the peers may have failed since
	}
	within, resets := decide.EndWithin, hangs && view.CanReset()
	if hangs && view.Mute(endpoints, probe.Timeout) {
		within = 0
	}
	if within == 0 && resets {
		if _, err := sockets.DestroyRemote(endpoints, count); err == nil {
			return nil
		}
	}
	return ender.EndAll(ctx, endpoints, count, within, func(most int) error {
		// A sick daemon may be unable to say goodbye.
		if resets || w.askToEndSessions(ctx, s, most) != nil {
			return errors.ErrUnsupported
		}
		return nil
	})
}

// failsAgain repeats the probe of a service that hangs, or else its check.
func (w *Worker) failsAgain(ctx context.Context, s *service, hangs bool, ordered time.Time) bool {
	ctx, cancel := context.WithTimeout(ctx, quickCheck)
	defer cancel()
	if hangs {
		return !s.answersNow(ctx)
	}
	return s.health.FailsAgain(ctx, ordered)
}
