package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/decide"
	v1 "roster/proto/roster/v1"
)

// renewGateEvery is how often a closed gate is renewed.
const renewGateEvery = time.Second

// Gatekeeper makes the gate of one daemon follow decide.Clients. It runs beside the worker's steps,
// which may wait for a daemon that hangs.
type Gatekeeper struct {
	Daemon *Daemon
	// Goal returns the daemon's goal, and a context that ends when that changes.
	Goal func() (decide.Goal, context.Context)
	// Gate is nil if the daemon has none.
	Gate gate.Refuser
	// TellsBalancers reports whether the agent has a port for balancers, which keeps clients away too. It may be nil.
	TellsBalancers func() bool
	Logger         *slog.Logger

	mu sync.Mutex
	// want was last passed to the gate, at the time renewed.
	want    daemon.Set
	renewed time.Time
}

// Run updates the gate after each change until ctx ends.
func (g *Gatekeeper) Run(ctx context.Context) {
	for ctx.Err() == nil {
		_, current := g.Goal()
		updated := g.Daemon.m.Updated()
		select {
		case <-g.Update(ctx):
		case <-updated:
		case <-current.Done():
		case <-ctx.Done():
		}
	}
}

// Update closes, renews or opens the gate. It returns a channel for the next renewal, or nil.
func (g *Gatekeeper) Update(ctx context.Context) (renew <-chan time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	goal, _ := g.Goal()
	want, lasts, refuses := g.Daemon.planGate(goal)
	if lasts == 0 {
		if refuses || !g.renewed.IsZero() {
			g.refuse(ctx, want, 0)
		}
		g.want, g.renewed = nil, time.Time{}
		return nil
	}
	if !maps.Equal(want, g.want) || time.Since(g.renewed) >= renewGateEvery {
		g.want, g.renewed = want, time.Now()
		g.refuse(ctx, want, lasts)
	}
	return time.After(time.Until(g.renewed.Add(renewGateEvery)))
}

// planGate returns what the gate must do and for how long, and whether it refuses clients now. A change
// takes time, so a service whose gate must close does not become ready before the next putRefusal.
func (d *Daemon) planGate(goal decide.Goal) (want daemon.Set, lasts time.Duration, refuses bool) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	want = make(daemon.Set)
	for _, s := range d.services {
		refuses = refuses || s.refuses
		if closeFor := s.admit(goal).Gate; closeFor > 0 {
			want[s.name()], lasts = daemon.Closed, min(closeFor, cmp.Or(lasts, closeFor))
			s.closing = !s.refuses
		} else if s.report.GetState() != stopped {
			want[s.name()] = daemon.Open
		}
	}
	return want, lasts, refuses
}

// refuse changes the gate, and reports which services refuse their clients.
func (g *Gatekeeper) refuse(ctx context.Context, want daemon.Set, lasts time.Duration) {
	var closed map[string][]*v1.Endpoint
	if g.Gate != nil {
		var err error
		// A new goal must not interrupt this. After an error, the kernel ends the refusal.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), decide.ConfirmedFor)
		defer cancel()
		if closed, err = g.Gate.Refuse(ctx, want, lasts); err != nil {
			g.Logger.Warn("the gate of a service that is not ready could not be changed", "daemon", g.Daemon.name, "error", err)
		}
	}
	for _, s := range g.Daemon.services {
		told := want[s.name()] == daemon.Closed && g.TellsBalancers != nil && g.TellsBalancers()
		refuses := told || len(closed[s.name()]) > 0
		if s.putRefusal(refuses) {
			g.Logger.Info("service", "service", s.name(), "refuses_clients", refuses)
		}
	}
}

// putRefusal records whether the clients of the service are kept away, and reports whether that is new.
func (s *Service) putRefusal(refuses bool) bool {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	changed := s.refuses != refuses
	if changed || s.closing {
		s.refuses, s.closing = refuses, false
		s.m.update(s)
	}
	if changed {
		s.m.broadcast()
	}
	return changed
}
