package agent

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/internal/decide"
	v1 "roster/proto/roster/v1"
)

// renewGateEvery is how often a closed gate is renewed.
const renewGateEvery = time.Second

// gatekeeper makes the gate of one daemon follow decide.Clients. It runs beside the worker's steps,
// which may wait for a daemon that hangs.
type gatekeeper struct {
	a      *Agent
	spec   daemon.Spec
	driver daemon.Driver

	mu sync.Mutex
	// want was last passed to the gate, at the time renewed.
	want    daemon.Set
	renewed time.Time
}

// run updates the gate after each change until ctx ends.
func (g *gatekeeper) run(ctx context.Context) {
	for ctx.Err() == nil {
		_, current := g.a.held.taskOf(g.spec.Name)
		updated := g.a.reports.updates()
		select {
		case <-g.update(ctx):
		case <-updated:
		case <-current.Done():
		case <-ctx.Done():
		}
	}
}

// update closes, renews or opens the gate. It returns a channel for the next renewal, or nil.
func (g *gatekeeper) update(ctx context.Context) (renew <-chan time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	t, _ := g.a.held.taskOf(g.spec.Name)
	want, lasts, wasClosed := make(daemon.Set), time.Duration(0), !g.renewed.IsZero()
	for _, name := range g.spec.Names() {
		answer, is := g.a.reports.admitAtGate(t.Task, name)
		if wasClosed = wasClosed || is.refuses; answer.Gate > 0 {
			want[name], lasts = daemon.Closed, min(answer.Gate, cmp.Or(lasts, answer.Gate))
		} else if is.judged.GetState() != v1.ServiceState_SERVICE_STATE_STOPPED {
			want[name] = daemon.Open
		}
	}
	if lasts == 0 {
		if g.want, g.renewed = nil, (time.Time{}); wasClosed {
			g.refuse(ctx, want, 0)
		}
		return nil
	}
	if !maps.Equal(want, g.want) || time.Since(g.renewed) >= renewGateEvery {
		g.want, g.renewed = want, time.Now()
		g.refuse(ctx, want, lasts)
	}
	return time.After(time.Until(g.renewed.Add(renewGateEvery)))
}

// refuse changes the gate, and reports which services refuse their clients.
func (g *gatekeeper) refuse(ctx context.Context, want daemon.Set, lasts time.Duration) {
	var closed map[string][]*v1.Endpoint
	if refuser, gated := g.driver.(gate.Refuser); gated {
		var err error
		// A new task must not interrupt this. After an error, the kernel ends the refusal.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), decide.ConfirmedFor)
		defer cancel()
		if closed, err = refuser.Refuse(ctx, want, lasts); err != nil {
			g.a.log.Warn("the gate of a service that is not ready could not be changed", "daemon", g.spec.Name, "error", err)
		}
	}
	for _, name := range g.spec.Names() {
		told := want[name] == daemon.Closed && g.a.cfg.Balancer != nil
		if is := told || len(closed[name]) > 0; g.a.reports.putRefusal(name, is) {
			g.a.log.Info("service", "service", name, "refuses_clients", is)
		}
	}
}
