package sender

import (
	"context"
	"path/filepath"
	"slices"

	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/health"
	traits "roster/internal/mail/service"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Kind watches a daemon that sends to other hosts.
var Kind = watch.Kind{Open: open, Inspect: inspect}

var _ interface {
	watch.Runner
	watch.Listener
} = (*Watch)(nil)

func open(d watch.Daemon) watch.Watcher {
	if !sends(d) {
		return nil
	}
	c := configOf(d)
	c.Report = func(s *v1.Sender) {
		d.Health.PutReport(func(r *v1.DaemonReport) { r.Sender = s })
		d.PutDerivedSignal(health.Sender)
	}
	return New(c)
}

// sends reports whether a daemon sends to other hosts.
func sends(d watch.Daemon) bool {
	isReal := !d.Builtin && d.Config.GetDriver() != ""
	return (isReal || d.Config.GetSender() != nil) && slices.Contains(d.Spec.Names(), traits.Outbound)
}

func configOf(d watch.Daemon) Config {
	c := Config{Runner: d.Runner(), Given: d.Config.GetSender()}
	c.Daemon, _ = mailserver.As[Teller](d.Server)
	c.DNS, _ = mailserver.As[Resolver](d.Server)
	return c
}

func inspect(ctx context.Context, in watch.Inspection, c *filev1.DaemonCheck) {
	if !sends(in.Daemon) {
		return
	}
	cfg := configOf(in.Daemon)
	cfg.Runner.Spec.Dir = filepath.Join(in.Host.Dir, "daemons", in.Spec.Name) // for the domains that the agent has stored
	c.Sender = Once(ctx, cfg)
	// Without domains, only the members know whether a fault counts.
	counts := len(c.GetSender().GetDomains()) > 0
	for _, f := range c.GetSender().GetFaults() {
		watch.AddReason(c, counts && f.GetCheck() != v1.SenderCheck_SENDER_CHECK_HELO, reasons.OfSenderFault(f, in.Host.Node))
	}
}
