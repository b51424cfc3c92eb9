package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/agent/worker/sessions"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Package decide says which sessions end, and package sessions ends them. This file connects both.

// WarnDrainIdle is the code of the warning that a drain cannot follow drain_idle.
const WarnDrainIdle = "DRAIN_IDLE_IGNORED"

// drainStart says when a drain began, by this host's clock.
type drainStart struct {
	// Since is the leader's time. It identifies the drain.
	Since time.Time
	Began time.Time
}

// drain is the state of the drain of a service.
type drain struct {
	decide.Drain
	ender *sessions.Ender
	// since and idle are from the request.
	since time.Time
	idle  time.Duration
	// refused says why all sessions keep drain_timeout. failed is the last error of ending quiet ones.
	refused, failed error
	// probeFailed is true once a keepalive could not be sent.
	probeFailed bool
}

// trackDrains records the drains that begin now, forgets those that the set no longer asks for,
// and looks for quiet sessions.
func (w *Worker) trackDrains(ctx context.Context, seen daemon.Observation) {
	if !w.goal.Known {
		return
	}
	starts := make(map[string]drainStart)
	for name, asked := range w.goal.Services {
		switch was, ok := w.drains.Values[name]; {
		case asked.Wanted != v1.Wanted_WANTED_DRAINING:
		case asked.Blocked.Forbids(asked.Wanted) && seen.Services[name].Mode == daemon.Open:
			// The drain begins again after the freeze. The leader needs that delay to cancel it,
			// in case other nodes have failed meanwhile.
		case seen.Running && !asked.Blocked.Forbids(asked.Wanted) && !(ok && was.Since.Equal(asked.Since)):
			starts[name] = drainStart{asked.Since, time.Now()}
			w.host.Log.Info("service drains", "service", name, "delay", asked.Delay, "timeout", asked.Timeout)
		case ok:
			starts[name] = was
		}
	}
	w.drains.Put(starts)
	for _, s := range w.services {
		w.trackDrain(ctx, s, w.goal.Services[s.name], seen.Services[s.name])
	}
}

func (w *Worker) trackDrain(ctx context.Context, s *service, asked decide.Request, is daemon.Service) {
	d := &s.drain
	start, drains := w.drains.Values[s.name]
	switch waitsForStop := d.LeftToStop && asked.Wanted == v1.Wanted_WANTED_UNSPECIFIED; {
	case is.Mode == daemon.Absent || !drains && !waitsForStop:
		*d = drain{}
	case drains:
		if d.ender == nil || !d.since.Equal(asked.Since) || d.idle != asked.Idle {
			*d = s.beginDrain(ctx, asked)
		}
		d.Closes, d.Ends = start.Began.Add(asked.Delay), start.Began.Add(asked.Delay+asked.Timeout)
		d.GoodbyeAtStop = s.name == w.software.GoodbyeAtStop
	}
	// With an unknown count the drain takes its full time, so no session needs to end early.
	if d.AllQuiet = false; d.Idle > 0 && is.Sessions != nil {
		if err := d.ender.Look(ctx, w.endpointsOf(s, w.process.pid)); err != nil {
			d.failed = diagnosis.Errorf("%w; fix: use a kernel with CONFIG_INET_TCP_DIAG, and let the agent use netlink", err)
		}
		d.AllQuiet = d.ender.AllQuiet(int(*is.Sessions))
	}
}

// beginDrain returns the state of a new drain. It has drain_idle only if that is safe for the protocol.
func (s *service) beginDrain(ctx context.Context, asked decide.Request) drain {
	d := drain{ender: &sessions.Ender{Server: known.SessionProcesses(), Idle: asked.Idle}, since: asked.Since, idle: asked.Idle}
	if asked.Idle == 0 {
		return d
	}
	switch refusal := s.refuseQuietEnds(ctx); {
	case ctx.Err() != nil:
		d.idle = 0 // the next step asks the service again
	case refusal != nil:
		d.refused = refusal
	default:
		d.Idle = asked.Idle
	}
	return d
}

// refuseQuietEnds returns why it is not safe to end a quiet session of the service, or nil.
func (s *service) refuseQuietEnds(ctx context.Context) error {
	for _, e := range s.claim.GetEndpoints() {
		switch confirms, err := s.prober.ConfirmsMessages(ctx, e); {
		case err != nil:
			return diagnosis.Errorf("the protocol of port %d is unknown: %w; fix: read the daemon's log", e.GetPort(), err)
		case confirms:
			return diagnosis.Errorf("port %d speaks SMTP, LMTP or POP3, where a quiet session may wait for the answer that confirms a message; "+
				"fix: remove drain_idle from this service in the topology", e.GetPort())
		}
	}
	return nil
}

// endDrainSessions ends the sessions that a choice names. It returns why the drain cannot follow drain_idle.
func (w *Worker) endDrainSessions(ctx context.Context, s *service, seen daemon.Observation, c decide.Choice) error {
	d, count := &s.drain, seen.Services[s.name].Sessions
	ask := func(most int) error { return w.askToEndSessions(ctx, s, most) }
	switch c.Ends {
	case decide.AtStop:
		d.LeftToStop = true
	case decide.Quiet:
		if err := d.ender.EndQuiet(int(*count), ask); err != nil && ctx.Err() == nil {
			d.failed = err
		}
	case decide.All:
		if err := d.ender.EndAll(ctx, w.endpointsOf(s, seen.PID), int(*count), time.Until(d.Ends), ask); err != nil && ctx.Err() == nil {
			w.host.Log.Warn("sessions could not be ended", "service", s.name, "error", err)
		}
	}
	if err := cmp.Or(d.refused, d.failed); err != nil && !c.Kept {
		return fmt.Errorf("quiet sessions of %s may keep drain_timeout: %w", s.name, err)
	}
	return nil
}

// probeClients looks for clients that have vanished, since their connections would hold the drain.
func (w *Worker) probeClients(s *service, seen daemon.Observation, c decide.Choice) {
	d, count := &s.drain, seen.Services[s.name].Sessions
	waitsForSessions := d.ender != nil && c.Drains && !c.Kept && count != nil && *count > 0
	if !waitsForSessions || w.host.Simulated {
		return
	}
	if err := d.ender.ProbeClients(w.endpointsOf(s, seen.PID)); err != nil && !d.probeFailed {
		d.probeFailed = true
		w.host.Log.Warn("connections of vanished clients may hold the drain until drain_timeout", "service", s.name, "error", err)
	}
}

// askToEndSessions lets the driver end sessions of s. It returns errors.ErrUnsupported if the
// driver cannot do that.
func (w *Worker) askToEndSessions(ctx context.Context, s *service, most int) error {
	if ender, ok := w.driver.(daemon.SessionEnder); ok {
		return ender.EndSessions(ctx, s.name, most)
	}
	return errors.ErrUnsupported
}

// endpointsOf returns every address at which a process of the daemon serves s.
func (w *Worker) endpointsOf(s *service, pid int64) []*v1.Endpoint {
	return w.sessionView().Endpoints(w.spec.Services, slices.Index(w.services, s), pid)
}

func (w *Worker) sessionView() mailserver.SessionView {
	if own, has := mailserver.As[mailserver.SessionView](w.server); has {
		return own
	}
	return sessions.Kernel{}
}
