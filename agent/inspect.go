package agent

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/sockets"
	"roster/agent/internal/config"
	"roster/agent/internal/decide"
	"roster/agent/internal/health/report"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/mailserver/known"
	"roster/agent/internal/measure"
	"roster/agent/internal/watch"
	"roster/agent/internal/watch/mailcert"
	"roster/agent/probe"
	"roster/internal/health/checkpart"
	"roster/proto/hostport"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Inspect returns what an agent would do with a config on this host, and the state of the
// host's daemons. It probes and checks once, and changes no daemon. A check that passes ends
// the agent's wait after a refused login. An error means that the agent would not start.
// Problems with one daemon are listed in that daemon's Faults. The result has no secret that the agent knows.
func Inspect(ctx context.Context, cfg Config) (*filev1.AgentCheck, error) {
	a, err := New(cfg)
	if err != nil {
		return nil, err
	}
	// Use a temporary folder, because a running agent may have locked the data folder.
	dir, err := os.MkdirTemp("", "roster-check")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	found := &filev1.AgentCheck{Node: cfg.Node}
	lacksRights := !a.observes() && (a.observer || unitRunsAsObserver(ctx))
	for _, d := range cfg.Daemons {
		spec, own := a.specOf(d, dir, "check"), a.specOf(d, filepath.Join(cfg.Dir, "daemons"), "")
		if err := os.MkdirAll(spec.Dir, 0o700); err != nil {
			return nil, err
		}
		if d.GetDriver() == DriverProcess {
			copyRecord(own, spec)
		}
		for _, name := range known.DriverFiles(d) {
			copyFile(own, spec, name)
		}
		copyFile(own, spec, mailcert.RecordFile)
		copyFile(own, spec, mailcert.TrustFile)
		copyFile(own, spec, checkpart.RecordFile)
		one, err := a.inspect(ctx, d, spec)
		if err != nil {
			return nil, err
		}
		if lacksRights {
			one.Faults = append(one.Faults, mayOnlyObserve)
		}
		found.Daemons = append(found.Daemons, one)
	}
	return a.withoutSecrets(ctx, found), nil
}

// copyRecord copies the record of a daemon, if it can be read. Without it, the driver does not
// find a process that a script has started.
func copyRecord(from, to daemon.Spec) {
	var record json.RawMessage
	if (command.Runner{Spec: from}).ReadRecord(&record) == nil && record != nil {
		_ = command.Runner{Spec: to}.WriteRecord(record)
	}
}

// copyFile copies a file in the folder of a daemon, if it can be read.
func copyFile(from, to daemon.Spec, name string) {
	if text, err := os.ReadFile(filepath.Join(from.Dir, name)); err == nil {
		_ = os.WriteFile(filepath.Join(to.Dir, name), text, 0o600)
	}
}

// inspector is a driver that has findings of its own about a running daemon.
type inspector interface {
	Inspect(context.Context, *filev1.DaemonCheck)
}

func (a *Agent) inspect(ctx context.Context, d *filev1.DaemonConfig, spec daemon.Spec) (*filev1.DaemonCheck, error) {
	mode := a.modes[config.NameOf(d)]
	c := &filev1.DaemonCheck{Name: config.NameOf(d), Config: d, ChangeMode: mode.ChangeMode, ChangeModeReason: mode.Why}
	driver, err := config.OpenDriver(d, spec, mode.ChangeMode)
	if err != nil {
		return nil, err
	}
	defer func() { _ = driver.Close() }()
	in := watch.Inspection{Daemon: a.watchedDaemon(d, spec, driver), MixesUsers: config.MixesUsers(d)}
	server := in.Server
	a.watchSecrets(server)
	seen, err := driver.Observe(ctx)
	if err != nil {
		seen.AddUnknown(v1.Observed_OBSERVED_UNIT, "", err)
	}
	c.Running, c.Pid, c.QueuedMessages, c.Detail = seen.Running || seen.Adoptable, seen.PID, seen.Queued, decide.Detail(seen).String()
	prober := in.Prober
	prober.OnHandshake = func(h probe.Handshake) { in.Handshakes = append(in.Handshakes, h) }
	prober.NoHeaderHint = prober.NoHeaderHint || config.RanBefore(a.cfg.settings()) // the agent knows whether a port has ever answered
	refusesBalancers := func() bool { return server.RefusesBalancers(ctx, a.cfg.Balancer.GetAllow()) }
	for i, s := range spec.Services {
		one := &filev1.ServiceCheck{Name: s.GetName(), Sessions: seen.Services[s.GetName()].Sessions}
		one.Endpoints = inspectEndpoints(ctx, c, prober, s.GetEndpoints(), refusesBalancers)
		one.Metrics = inspectMetrics(ctx, c, spec, d.GetServices()[i])
		c.Services = append(c.Services, one)
	}
	prober.OnHandshake = nil
	for _, kind := range watchers {
		if kind.Inspect != nil {
			kind.Inspect(ctx, in, c)
		}
	}
	c.Unlisted = sockets.Unlisted(spec.Services, int(seen.PID))
	for _, n := range seen.Notices {
		if !slices.ContainsFunc(c.GetNotices(), func(o *v1.Notice) bool { return proto.Equal(o, n.Notice) }) {
			c.Notices = append(c.Notices, n.Notice)
		}
	}
	if err := a.inspectHealth(ctx, c, spec, in.Daemon); err != nil {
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
		own.Inspect(ctx, mailserver.Inspection{ProbeInterval: a.servingInterval, Balancer: a.cfg.Balancer}, c)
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
