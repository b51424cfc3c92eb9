package agent

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/decide"
	"roster/agent/health/probe"
	"roster/agent/health/report"
	"roster/agent/mailserver"
	"roster/agent/measure"
	"roster/agent/watch"
	"roster/agent/worker"
	"roster/proto/hostport"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// inspectedDaemon is a daemon that `roster agent check` probes and checks once, without changing it. Its Spec.Dir
// is a temporary folder; see copyRecords.
type inspectedDaemon struct {
	watch.Daemon
	Driver daemon.Driver
	Mode   config.ChosenMode
	Kinds  []watch.Kind
	// Agent is the config of the whole agent.
	Agent config.Config
	// Balancers has the addresses and networks of the balancers.
	Balancers []string
	// ServingInterval and ProbesReplaced are as in defaultcheck.Daemon.
	ServingInterval time.Duration
	ProbesReplaced  bool
}

// inspector is a driver that has findings of its own about a running daemon.
type inspector interface {
	Inspect(context.Context, *filev1.DaemonCheck)
}

// Inspect returns the findings about the daemon. An error means that the agent would not start.
func (d inspectedDaemon) Inspect(ctx context.Context) (*filev1.DaemonCheck, error) {
	spec, driver, server := d.Spec, d.Driver, d.Server
	c := &filev1.DaemonCheck{Name: spec.Name, Config: d.Config, ChangeMode: d.Mode.ChangeMode, ChangeModeReason: d.Mode.Why}
	seen, err := driver.Observe(ctx)
	if err != nil {
		seen.AddUnknown(v1.Observed_OBSERVED_UNIT, "", err)
	}
	seen.AddWarning(decide.WarnStartFailed, worker.ReadStartFailure(spec.Dir))
	c.Running, c.Pid, c.QueuedMessages, c.Detail = seen.Running || seen.Adoptable, seen.PID, seen.Queued, decide.Detail(seen).String()
	in := watch.Inspection{Daemon: d.Daemon}
	prober := d.Prober
	prober.OnHandshake = func(h probe.Handshake) { in.Handshakes = append(in.Handshakes, h) }
	prober.NoHeaderHint = prober.NoHeaderHint || config.RanBefore(d.Agent) // the agent knows whether a port has ever answered
	refusesBalancers := func() bool { return server.RefusesBalancers(ctx, d.Balancers) }
	for i, s := range spec.Services {
		one := &filev1.ServiceCheck{Name: s.GetName(), Sessions: seen.Services[s.GetName()].Sessions}
		one.Endpoints = inspectEndpoints(ctx, c, prober, s.GetEndpoints(), refusesBalancers)
		one.Metrics = inspectMetrics(ctx, c, spec, d.Config.GetServices()[i])
		c.Services = append(c.Services, one)
	}
	prober.OnHandshake = nil
	c.Unlisted = sockets.Unlisted(spec.Services, int(seen.PID)) // a watcher may take its own ports out
	for _, kind := range d.Kinds {
		if kind.Inspect != nil {
			kind.Inspect(ctx, in, c)
		}
	}
	for _, n := range seen.Notices {
		if !slices.ContainsFunc(c.GetNotices(), func(o *v1.Notice) bool { return proto.Equal(o, n.Notice) }) {
			c.Notices = append(c.Notices, n.Notice)
		}
	}
	if err := d.inspectHealth(ctx, c); err != nil {
		return nil, err
	}
	for _, n := range c.GetNotices() {
		if !n.GetAdvice() {
			c.Faults = append(c.Faults, reasons.Text(reasons.OfNotice(n, "", "")))
		}
	}
	if own, has := driver.(inspector); has && c.GetRunning() {
		own.Inspect(ctx, c)
	}
	if own, has := mailserver.As[mailserver.Inspector](server); has {
		own.Inspect(ctx, mailserver.Inspection{ProbeInterval: d.ServingInterval, Balancers: d.Balancers}, c)
	}
	return c, nil
}

// inspectEndpoints probes the endpoints of a service. A port without a listener is a fault
// only if the daemon is running.
func inspectEndpoints(ctx context.Context, c *filev1.DaemonCheck, prober *probe.Prober, endpoints []*v1.Endpoint, refusesBalancers func() bool) (all []*filev1.EndpointCheck) {
	var results []error
	for _, e := range endpoints {
		err := prober.Check(ctx, e)
		one := &filev1.EndpointCheck{Address: hostport.Join(e.GetHost(), e.GetPort()), Answers: err == nil}
		if err != nil {
			one.Error = err.Error()
		}
		all, results = append(all, one), append(results, err)
	}
	for _, err := range report.MarkNotTried(results, nil, refusesBalancers) {
		switch {
		case errors.Is(err, probe.ErrUnknown):
			c.Notices = append(c.Notices, report.UnclearProbe(err))
		case err != nil && (c.GetRunning() || !errors.Is(err, probe.ErrRefused)):
			c.Faults = append(c.Faults, err.Error())
		}
	}
	return all
}

// inspectMetrics runs the commands of a service's metrics once. A failure is a fault only if the
// daemon runs.
func inspectMetrics(ctx context.Context, c *filev1.DaemonCheck, spec daemon.Spec, s *filev1.ServiceConfig) (all []*filev1.MetricCheck) {
	for _, m := range s.GetMetrics() {
		one := &filev1.MetricCheck{Name: m.GetName()}
		if value, err := measure.Command(ctx, spec, s.GetName(), m); err == nil {
			one.Value = &value
		} else if one.Error = err.Error(); c.GetRunning() {
			c.Faults = append(c.Faults, one.GetError())
		}
		all = append(all, one)
	}
	return all
}
