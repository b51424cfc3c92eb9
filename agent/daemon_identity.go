package agent

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/decide"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/watch/mailcert"
	"roster/agent/internal/watch/sender"
	"roster/agent/probe"
	"roster/internal/diagnosis"
	"roster/internal/health"
	traits "roster/internal/mail/service"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// A daemon shows a certificate to its clients, and an address and a name to receivers.

func (a *Agent) certificateConfig(d *filev1.DaemonConfig, spec daemon.Spec, server mailserver.Server, prober *probe.Prober) mailcert.Config {
	own := mailcert.Daemon{Config: d, Runner: runnerOf(d, spec)}
	own.Driver, _ = mailserver.As[daemon.Driver](server)
	own.Source, _ = mailserver.As[mailserver.CertificateSource](server)
	own.Reloader, _ = mailserver.As[mailserver.Reloader](server)
	own.Guard, _ = mailserver.As[mailserver.ReloadGuard](server)
	return mailcert.Config{
		Endpoints: mailcert.Secure(spec.Endpoints(nil)), Chain: prober.Chain, Daemon: own,
		Reloads: d.GetReloadCertificate(), ProbedWithin: a.cfg.ProbeInterval + 2*probe.Timeout,
	}
}

// senderConfig reports false for a daemon that does not send to other hosts.
func senderConfig(d *filev1.DaemonConfig, spec daemon.Spec, server mailserver.Server) (sender.Config, bool) {
	sends := d.GetDriver() != DriverBuiltin && d.GetDriver() != "" || d.GetSender() != nil
	c := sender.Config{Runner: runnerOf(d, spec), Given: d.GetSender()}
	c.Daemon, _ = mailserver.As[mailserver.Sender](server)
	c.DNS, _ = mailserver.As[mailserver.Resolver](server)
	return c, sends && slices.Contains(spec.Names(), traits.Outbound)
}

// beginIdentity prepares the reports on certificates and sending.
func (w *daemonWatch) beginIdentity(d *filev1.DaemonConfig, server mailserver.Server, prober *probe.Prober) {
	c := w.a.certificateConfig(d, w.spec, server, prober)
	c.MayReload = w.mayReload
	c.Report = w.putCertificates
	w.certificates = mailcert.New(c)
	prober.OnHandshake = w.certificates.Saw
	if c, sends := senderConfig(d, w.spec, server); sends {
		c.Report = w.putSender
		w.sender = sender.New(c)
	}
}

// runCertificates reads no file before the first probes, since what a port serves counts more.
func (w *daemonWatch) runCertificates(ctx context.Context) {
	w.a.awaitFirstProbes(ctx)
	w.certificates.Run(ctx)
}

func (w *daemonWatch) runSender(ctx context.Context) {
	if w.sender != nil {
		w.sender.Run(ctx)
	}
}

// mayReload returns why the daemon must not be reloaded now, or nil.
func (w *daemonWatch) mayReload() error {
	goal, _ := w.a.held.GoalOf(w.spec.Name)
	if !goal.Known || slices.ContainsFunc(w.spec.Names(), func(name string) bool { return goal.Services[name].Blocked.Forbids(v1.Wanted_WANTED_SERVING) }) {
		return diagnosis.Errorf("the agent only observes, or is frozen; fix: reload the daemon yourself")
	}
	ack, acked := w.a.monitor.LastAck()
	changed, shared := w.health.Report().GetChangedConfig(), w.permit != nil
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

// putCertificates replaces the certificates of the daemon, and the validity in the reports of its services.
func (w *daemonWatch) putCertificates(all []*v1.MailCertificate) {
	w.health.PutReport(func(d *v1.DaemonReport) { d.Certificates = all })
	for _, claim := range w.spec.Services {
		w.a.monitor.Service(claim.GetName()).PutCertificate(mailcert.OfService(claim, all))
	}
}

func (w *daemonWatch) putSender(s *v1.Sender) {
	w.health.PutReport(func(d *v1.DaemonReport) { d.Sender = s })
	w.putDerivedSignal(health.Sender)
}

// inspectIdentity adds the findings about certificates and sending to those of `roster agent check`.
func (a *Agent) inspectIdentity(ctx context.Context, c *filev1.DaemonCheck, spec daemon.Spec, server mailserver.Server) {
	add := func(isFault bool, all ...*v1.Reason) {
		for _, r := range all {
			if isFault {
				c.Faults = append(c.Faults, reasons.Text(r))
			} else {
				c.Notices = append(c.Notices, &v1.Notice{Code: r.GetCode(), Text: "Warning: " + reasons.Text(r), Advice: true})
			}
		}
	}
	for i, one := range c.GetCertificates() {
		refused := slices.ContainsFunc(spec.Services, func(s *v1.ServiceClaim) bool { return mailcert.OfService(s, c.GetCertificates()[i:i+1]).Refused() })
		add(refused || one.GetFileError()+one.GetReloadError() != "", reasons.OfCertificate(one, a.cfg.Node, spec.Name)...)
	}
	if cfg, sends := senderConfig(c.GetConfig(), spec, server); sends {
		cfg.Runner.Spec.Dir = filepath.Join(a.cfg.Dir, "daemons", spec.Name) // for the domains that the agent has stored
		c.Sender = sender.Once(ctx, cfg)
		for _, f := range c.GetSender().GetFaults() {
			add(f.GetCheck() != v1.SenderCheck_SENDER_CHECK_HELO, reasons.OfSenderFault(f, a.cfg.Node))
		}
	}
}
