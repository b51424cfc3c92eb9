package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/quiet"
	v1 "roster/proto/roster/v1"
)

// A drain with drain_idle ends quiet sessions early. Package quiet finds and ends them. This
// file decides whether it may.

// warnDrainIdle is the code of the warning that a drain cannot follow drain_idle.
const warnDrainIdle = "DRAIN_IDLE_IGNORED"

// quietDrain is the state of a drain with drain_idle.
type quietDrain struct {
	quiet.Drain
	// since identifies the drain. ends is its deadline, by this host's clock.
	since, ends time.Time
	// refused says why all sessions keep drain_timeout. failed is the last error of ending some.
	refused, failed error
	// all is true if every session is quiet.
	all bool
	// left is true if the service was reported as drained with open sessions, because the
	// daemon says goodbye to them when it stops.
	left bool
}

// watchQuiet looks at the sessions of each drain with drain_idle.
func (w *worker) watchQuiet(ctx context.Context, t task, seen daemon.Observation) {
	for _, s := range w.services {
		asked, is := t.Services[s.name], seen.Services[s.name]
		began, drains := w.drains.starts[s.name]
		switch {
		case drains && asked.Idle > 0 && is.Mode != daemon.Absent:
			if s.quiet == nil || !s.quiet.since.Equal(asked.Since) {
				s.quiet = &quietDrain{Drain: quiet.Drain{Idle: asked.Idle}, since: asked.Since, refused: w.refuseIdle(ctx, s)}
				if ctx.Err() != nil {
					s.quiet = nil // the next step asks the service again
					continue
				}
			}
			s.quiet.ends = began.Began.Add(asked.Delay + asked.Timeout)
		case !s.quiet.leftToStop() || asked.Wanted != v1.Wanted_WANTED_UNSPECIFIED || is.Mode == daemon.Absent:
			s.quiet = nil
		}
		q := s.quiet
		if q == nil {
			continue
		}
		// With an unknown count the drain takes its full time, so no session needs to end early.
		if q.all = false; q.refused == nil && is.Sessions != nil {
			if err := q.Look(ctx, w.endpointsOf(s)); err != nil {
				q.failed = fmt.Errorf("%w; fix: use a kernel with CONFIG_INET_TCP_DIAG, and let the agent use netlink", err)
			}
			q.all = q.AllQuiet(int(*is.Sessions))
		}
	}
}

// refuseIdle returns why drain_idle is not safe for a service, or nil.
func (w *worker) refuseIdle(ctx context.Context, s *service) error {
	for _, e := range s.claim.GetEndpoints() {
		switch confirms, err := w.prober.ConfirmsMessages(ctx, e); {
		case err != nil:
			return fmt.Errorf("the protocol of port %d is unknown: %w; fix: read the daemon's log", e.GetPort(), err)
		case confirms:
			return fmt.Errorf("port %d speaks SMTP, LMTP or POP3, where a quiet session may wait for the answer that confirms a message; "+
				"fix: remove drain_idle from this service in the topology", e.GetPort())
		}
	}
	return nil
}

// leftToStop reports whether open sessions wait for the stop of the daemon. q may be nil.
func (q *quietDrain) leftToStop() bool { return q != nil && q.left }

// busyAgain reports whether the stop must wait, because a session has become busy since the
// service was reported as drained. q may be nil.
func (q *quietDrain) busyAgain(now time.Time) bool {
	return q.leftToStop() && !q.all && now.Before(q.ends)
}

// endQuietSessions ends the quiet sessions of services that refuse new ones. It marks a service
// as drained in all if only quiet sessions are left for the daemon's own goodbye.
func (w *worker) endQuietSessions(ctx context.Context, t task, seen *daemon.Observation, all choices) {
	for _, s := range w.services {
		q, c, count := s.quiet, all[s.name], seen.Services[s.name].Sessions
		if q == nil || c.kept {
			continue
		}
		switch {
		case q.refused != nil, c.mode != daemon.Closed, count == nil, *count == 0, t.Services[s.name].Wanted != v1.Wanted_WANTED_DRAINING:
		case w.stopSaysGoodbye(s, t, all):
			if q.all && w.othersDrained(s, all) {
				q.left, c.drained = true, true
				all[s.name] = c
			}
		case !w.sharesPort(s, func(other *service) bool { return all[other.name].mode != daemon.Absent && !other.quietAs(q, all) }):
			if err := q.End(int(*count), func(most int) error { return w.askToEndSessions(ctx, s, most) }); err != nil && ctx.Err() == nil {
				q.failed = err
			}
		}
		if err := errors.Join(q.refused, q.failed); err != nil {
			seen.AddAdvice(warnDrainIdle, fmt.Errorf("quiet sessions of %s may keep drain_timeout: %w", s.name, err))
		}
	}
}

// quietAs reports whether a session of s may end if it is quiet for another drain.
func (s *service) quietAs(other *quietDrain, all choices) bool {
	c := all[s.name]
	return !c.kept && c.mode == daemon.Closed && (c.drained || s.quiet != nil && s.quiet.refused == nil && s.quiet.Idle <= other.Idle)
}

// stopSaysGoodbye reports whether the process ends with a drain that has drain_idle, and says
// goodbye to its sessions then. Stalwart does that for IMAP, and has no other way to say it.
func (w *worker) stopSaysGoodbye(s *service, t task, all choices) bool {
	if !w.stopsStalwart || s.name != "imap" || s.quiet == nil {
		return false
	}
	if replacesProcess(w.mode) {
		return true
	}
	needed, _ := w.a.needs.why(w.name)
	return needed == "" && !slices.ContainsFunc(w.services, func(other *service) bool {
		return all[other.name].kept || t.Services[other.name].Wanted == v1.Wanted_WANTED_SERVING
	})
}

// othersDrained reports whether no other service of the daemon still drains. Before that, the
// stop of s would not end the process.
func (w *worker) othersDrained(s *service, all choices) bool {
	return !slices.ContainsFunc(w.services, func(other *service) bool { return other != s && all[other.name].drains && !all[other.name].drained })
}
