package mailcert

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/probe"
	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Kind watches the certificates of every daemon.
var Kind = watch.Kind{Open: open, Inspect: inspect}

type watcher struct {
	*Watch
	daemon watch.Daemon
}

var _ interface {
	watch.Runner
	watch.HandshakeListener
} = (*watcher)(nil)

func open(d watch.Daemon) watch.Watcher {
	w := &watcher{daemon: d}
	c := configOf(d)
	c.MayReload, c.Report = w.mayReload, w.report
	w.Watch = New(c)
	return w
}

func configOf(d watch.Daemon) Config {
	own := Daemon{Config: d.Config, Runner: d.Runner()}
	own.Driver, _ = mailserver.As[daemon.Driver](d.Server)
	own.Source, _ = mailserver.As[Source](d.Server)
	own.Reloader, _ = mailserver.As[Reloader](d.Server)
	own.Guard, _ = mailserver.As[ReloadGuard](d.Server)
	knowsReload := own.Reloader != nil || len(d.Config.GetReload()) > 0
	byDefault := d.Config.ReloadCertificate == nil && knowsReload
	return Config{
		Endpoints: Secure(d.Spec.Endpoints(nil)), Chain: d.Prober.Chain, Daemon: own,
		Reloads: d.Config.GetReloadCertificate() || byDefault, ByDefault: byDefault,
		ProbedWithin: d.Host.ProbeInterval + 2*probe.Timeout,
	}
}

// Run reads no file before the first probes, since what a port serves counts more.
func (w *watcher) Run(ctx context.Context) {
	w.daemon.Host.AwaitFirstProbes(ctx)
	w.Watch.Run(ctx)
}

// mayReload returns why the daemon must not be reloaded now, or nil.
func (w *watcher) mayReload() error {
	d := w.daemon
	goal, _ := d.Host.Held.GoalOf(d.Spec.Name)
	isBlocked := func(name string) bool { return goal.Services[name].Blocked.Forbids(v1.Wanted_WANTED_SERVING) }
	if !goal.Known || slices.ContainsFunc(d.Spec.Names(), isBlocked) {
		return diagnosis.Errorf("the agent only observes, or is frozen; fix: reload the daemon yourself")
	}
	ack, acked := d.Host.Monitor.LastAck()
	changed, shared := d.Health.Report().GetChangedConfig(), d.NeedsPermit()
	switch {
	case changed != "":
		return diagnosis.Errorf("a reload would also apply the changes in %s; fix: reload the daemon yourself", changed)
	case shared && (!ack.GetGuardsReloads() || time.Since(acked) > decide.ConfirmedFor):
		return errors.New("a reload reaches all nodes of the store, and no leader with schema 3 confirms that their files are valid")
	case shared && len(ack.GetReloadHarms()) > 0:
		return diagnosis.Errorf("a reload reaches all nodes of the store; fix: renew the file on %s too", strings.Join(ack.GetReloadHarms(), ", "))
	}
	return nil
}

// report replaces the certificates of the daemon, and the validity in the reports of its services.
func (w *watcher) report(all []*v1.MailCertificate) {
	w.daemon.Health.PutReport(func(r *v1.DaemonReport) { r.Certificates = all })
	for _, claim := range w.daemon.Spec.Services {
		w.daemon.Host.Monitor.Service(claim.GetName()).PutCertificate(OfService(claim, all))
	}
}

func inspect(ctx context.Context, in watch.Inspection, c *filev1.DaemonCheck) {
	cfg := configOf(in.Daemon)
	cfg.Report, cfg.ProbedWithin = func(all []*v1.MailCertificate) { c.Certificates = all }, time.Hour
	w := New(cfg)
	for _, h := range in.Handshakes {
		w.Saw(h)
	}
	w.Once(ctx)
	for _, one := range c.GetCertificates() {
		refuses := func(s *v1.ServiceClaim) bool { return OfService(s, []*v1.MailCertificate{one}).Refused() }
		isFault := slices.ContainsFunc(in.Spec.Services, refuses) || one.GetFileError()+one.GetReloadError() != ""
		for _, r := range reasons.OfCertificate(one, in.Host.Node, in.Spec.Name) {
			watch.AddReason(c, isFault, r)
		}
	}
}
