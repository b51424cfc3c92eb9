package agent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/daemon/sockets"
	"roster/agent/internal/decide"
	"roster/agent/internal/quiet"
	v1 "roster/proto/roster/v1"
)

// A service is sick if its probe or its check fails. It is refused while a member confirms
// that enough other nodes are ready: its gate closes, and balancers are told. This runs beside
// the worker's steps, which may wait for a daemon that hangs.

// confirmedFor is how long a member's confirmation lasts.
const confirmedFor = decide.ConfirmedFor

// longLived are the services whose sessions a sick node ends. The sessions of other services
// are short, and may wait for the answer that confirms a message.
var longLived = []string{"imap", "jmap", "webdav"}

// confirmation is what the last acknowledgement said about clients.
type confirmation struct {
	*v1.HeartbeatAck
	until time.Time
}

// of returns the refusal of a service if it is confirmed now, or nil. c may be nil.
func (c *confirmation) of(service string) *v1.RefusedService {
	if c == nil || !time.Now().Before(c.until) {
		return nil
	}
	if i := slices.IndexFunc(c.GetRefused(), func(r *v1.RefusedService) bool { return r.GetService() == service }); i >= 0 {
		return c.GetRefused()[i]
	}
	return nil
}

// about returns what c said about a service, however old c is. c may be nil.
func (c *confirmation) about(service string) decide.Confirmation {
	if c == nil {
		return decide.Confirmation{}
	}
	refused := slices.ContainsFunc(c.GetRefused(), func(r *v1.RefusedService) bool { return r.GetService() == service })
	return decide.Confirmation{Refused: refused, Time: c.until.Add(-confirmedFor)}
}

// weightOf returns the weight of a service, however old c is, or 0. c may be nil.
func (c *confirmation) weightOf(service string) uint32 {
	if c == nil {
		return 0
	}
	return min(c.GetWeights()[service], 100)
}

// confirm passes an acknowledgement to every worker. It replaces an unread one.
func (a *Agent) confirm(ack *v1.HeartbeatAck) {
	next := confirmation{ack, time.Now().Add(confirmedFor)}
	a.confirmed.Store(&next)
	for _, to := range a.confirmations {
		select {
		case <-to:
		default:
		}
		select {
		case to <- next:
		default: // another session was faster
		}
	}
}

// refuseClients follows the confirmations until ctx ends.
func (w *worker) refuseClients(ctx context.Context, confirmations <-chan confirmation) {
	r := refusal{w: w, rate: make(map[string]int)}
	var tick <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case next := <-confirmations:
			// If the shared store has failed, all nodes must find out before one ends sessions.
			if w.check != nil && next.GetFailedChecks() > 0 && r.last.GetFailedChecks() == 0 && w.check.State().Err == nil {
				w.check.Hurry()
			}
			r.last = next
		case <-tick:
			tick = nil
			r.endSessions(ctx)
		}
		if r.update(ctx); tick == nil && r.closed {
			tick = time.After(countEvery)
		}
	}
}

// refusal is the state of refuseClients.
type refusal struct {
	w    *worker
	last confirmation
	// closed is true if a service may be refused.
	closed bool
	// rate is how many sessions of each service end in a second.
	rate map[string]int
	// imap follows the IMAP sessions while they are ended.
	imap *quiet.Drain
}

// lasts returns how long the gate refuses the clients of a service.
func (r *refusal) lasts(s *service) time.Duration {
	t, _ := r.w.a.held.taskOf(r.w.name)
	is := r.w.a.reports.standing(s.name)
	is.Confirmed = r.last.about(s.name)
	return decide.Clients(t.Task, is, time.Now()).Gate
}

// asked returns the confirmed refusal of a service if the agent may follow it now, or nil.
func (r *refusal) asked(s *service) *v1.RefusedService {
	if r.lasts(s) == 0 {
		return nil
	}
	return r.last.of(s.name)
}

// update closes, renews or opens the gate.
func (r *refusal) update(ctx context.Context) {
	refuser, gated := r.w.driver.(gate.Refuser)
	want, lasts := make(daemon.Set), time.Duration(0)
	for _, s := range r.w.services {
		if d := r.lasts(s); d > 0 {
			want[s.name], lasts = daemon.Closed, min(d, cmp.Or(lasts, d))
		} else if r.w.a.reports.state(s.name) != v1.ServiceState_SERVICE_STATE_STOPPED {
			want[s.name] = daemon.Open
		}
	}
	if lasts == 0 && !r.closed {
		return
	}
	r.closed = lasts > 0
	var closed map[string][]*v1.Endpoint
	if gated {
		var err error
		// After an error, the kernel ends the refusal.
		if closed, err = refuser.Refuse(ctx, want, lasts); err != nil && ctx.Err() == nil {
			r.w.a.log.Warn("the gate of a failing service could not be changed", "daemon", r.w.name, "error", err)
		}
	}
	for _, s := range r.w.services {
		told := want[s.name] == daemon.Closed && r.w.a.cfg.Balancer != nil
		if is := told || len(closed[s.name]) > 0; r.w.a.reports.putRefusal(s.name, is) {
			r.w.a.log.Info("service", "service", s.name, "refuses_clients", is)
			delete(r.rate, s.name)
			if s.name == "imap" {
				r.imap = nil
			}
		}
	}
}

// endSessions ends one second's share of the sessions, so that all have ended after endWithin.
func (r *refusal) endSessions(ctx context.Context) {
	for _, s := range r.w.services {
		if !r.asked(s).GetEndSessions() || !slices.Contains(longLived, s.name) {
			continue
		}
		endpoints := r.ownEndpoints(s)
		if len(endpoints) == 0 {
			continue
		}
		if err := r.endShare(ctx, s, endpoints); err != nil && ctx.Err() == nil {
			r.w.a.log.Warn("sessions could not be ended", "service", s.name, "error", err)
		}
	}
}

// endShare ends sessions of one service, with a goodbye if that is possible.
func (r *refusal) endShare(ctx context.Context, s *service, endpoints []*v1.Endpoint) error {
	if r.w.a.cfg.Host != nil { // the kernel's sockets are not those of a simulated host
		return r.w.askToEndSessions(ctx, s, 1)
	}
	open, _ := sockets.ReadSessions() // without the list, one session ends in a second
	r.rate[s.name] = max(r.rate[s.name], open.Count(endpoints)/int(endWithin/countEvery)+1)
	err := errors.ErrUnsupported
	if r.w.isServing(s) {
		err = r.w.askToEndSessions(ctx, s, r.rate[s.name])
	}
	if err != nil && s.name == "imap" {
		err = r.dismiss(ctx, endpoints, r.rate[s.name])
	}
	if err != nil { // a sick daemon may be unable to say goodbye
		_, err = sockets.DestroyRemote(endpoints, r.rate[s.name])
	}
	return err
}

// dismiss lets Dovecot say goodbye. The gate's refusal must be renewed soon, so it waits only briefly.
func (r *refusal) dismiss(ctx context.Context, endpoints []*v1.Endpoint, most int) error {
	ctx, cancel := context.WithTimeout(ctx, countEvery)
	defer cancel()
	if r.imap == nil {
		r.imap = &quiet.Drain{Remote: true}
	}
	if err := r.imap.Look(ctx, endpoints); err != nil {
		return err
	}
	return r.imap.Dismiss(most)
}

// ownEndpoints returns the endpoints of a service whose port no service with clients shares.
func (r *refusal) ownEndpoints(s *service) []*v1.Endpoint {
	return slices.DeleteFunc(slices.Clone(s.claim.GetEndpoints()), func(e *v1.Endpoint) bool {
		return slices.ContainsFunc(r.w.services, func(other *service) bool {
			return r.asked(other) == nil && r.w.a.reports.state(other.name) != v1.ServiceState_SERVICE_STATE_STOPPED &&
				slices.ContainsFunc(other.claim.GetEndpoints(), func(o *v1.Endpoint) bool { return o.GetPort() == e.GetPort() })
		})
	})
}
