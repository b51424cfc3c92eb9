package config

import (
	"cmp"
	"path/filepath"

	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	filev1 "roster/proto/roster/file/v1"
)

// Check returns the check that the config has for a daemon, or else the server's own check.
// It reports false if there is neither.
func Check(d *filev1.DaemonConfig, spec daemon.Spec, server mailserver.Server) (check.Config, bool) {
	var cfg check.Config
	if own, has := mailserver.As[mailserver.SelfChecker](server); has {
		cfg = own.HealthCheck()
	}
	written := d.GetCheck()
	if cfg.Func == nil && (written == nil || adjustsDefault(d, server)) {
		return cfg, false
	}
	if len(written.GetCommand()) > 0 || written.GetUser() != "" {
		cfg = check.Config{Command: written.GetCommand(), User: written.GetUser(), PasswordFile: written.GetPasswordFile(), WithoutLogin: cfg.WithoutLogin}
	}
	cfg.Interval = cmp.Or(written.GetInterval().AsDuration(), cfg.Interval, check.DefaultInterval)
	cfg.Record, cfg.Prober = CheckRecord(spec.Dir), NewProber(d)
	return cfg, true
}

// adjustsDefault reports whether the section `check` of a daemon has only settings for its default check.
func adjustsDefault(d *filev1.DaemonConfig, server mailserver.Server) bool {
	_, hasParts := mailserver.As[mailserver.Checker](server)
	namesParts := len(d.GetCheck().GetParts()) > 0 || d.GetCheck().GetRecipient() != ""
	hasDefault := hasParts || namesParts || d.GetPreset() != ""
	return hasDefault && !hasOwnCheck(d)
}

// IdleCheck returns the check for a daemon that is stopped. It reports false if there is none:
// a login needs the daemon, and the operator may forbid it.
func IdleCheck(d *filev1.DaemonConfig, server mailserver.Server) (check.Config, bool) {
	if !ChecksWhenStopped(d) {
		return check.Config{}, false
	}
	command := d.GetCheck().GetCommand()
	if own, has := mailserver.As[mailserver.IdleChecker](server); has && len(command) == 0 {
		return check.Config{Func: own.IdleCheck()}, own.IdleCheck() != nil
	}
	return check.Config{Command: command}, len(command) > 0
}

// ChecksWhenStopped returns the key `when_stopped` of a daemon's check, or its default.
func ChecksWhenStopped(d *filev1.DaemonConfig) bool {
	c := d.GetCheck()
	return c == nil || c.WhenStopped == nil || c.GetWhenStopped()
}

// CheckRecord returns the path of the check's record in a daemon's folder.
func CheckRecord(dir string) string { return filepath.Join(dir, "check") }

// NewProber returns a prober for the ports of a daemon.
func NewProber(d *filev1.DaemonConfig) *probe.Prober {
	return &probe.Prober{
		HeaderOptional: known.Home(d).HeaderOptional, ServerName: d.GetCertificateName(),
		NoHeaderHint: known.Home(d).NoHeaderHint,
	}
}
