package config

import (
	"cmp"
	"path/filepath"
	"strings"
	"time"

	"roster/agent/check"
	"roster/agent/daemon"
	"roster/agent/probe"
	"roster/internal/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

// selfChecker is a driver that has its own check.
type selfChecker interface{ HealthCheck() check.Config }

// Check returns the check that the config has for a daemon, or else the driver's own check.
// It reports false if there is neither.
func Check(c Config, d *filev1.DaemonConfig, spec daemon.Spec, driver daemon.Driver) (check.Config, bool) {
	var cfg check.Config
	if c.Simulated {
		cfg = check.Config{Func: c.Checks[spec.Name], Interval: 2 * time.Second, StallAfter: check.QuickStall}
	} else if own, has := driver.(selfChecker); has {
		cfg = own.HealthCheck()
	}
	written := d.GetCheck()
	if cfg.Func == nil && (written == nil || adjustsDefault(d, driver)) {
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
func adjustsDefault(d *filev1.DaemonConfig, driver daemon.Driver) bool {
	_, hasParts := driver.(checkpart.Provider)
	namesParts := len(d.GetCheck().GetParts()) > 0 || d.GetCheck().GetRecipient() != ""
	hasDefault := hasParts || namesParts || d.GetPreset() != ""
	return hasDefault && !hasOwnCheck(d)
}

// IdleCheck returns the check for a daemon that is stopped. It reports false if there is none:
// a login needs the daemon, and so does the command of the preset dovecot.
func IdleCheck(c Config, d *filev1.DaemonConfig) (check.Config, bool) {
	command := d.GetCheck().GetCommand()
	if len(command) == 0 && c.Simulated {
		simulated := c.Checks[NameOf(d)+"/idle"]
		return check.Config{Func: simulated}, simulated != nil
	}
	asksDovecot := d.GetPreset() == "dovecot" && strings.Contains(strings.Join(command, " "), "user roster-check")
	return check.Config{Command: command}, len(command) > 0 && !asksDovecot
}

// CheckRecord returns the path of the check's record in a daemon's folder.
func CheckRecord(dir string) string { return filepath.Join(dir, "check") }

// NewProber returns a prober for the ports of a daemon.
func NewProber(d *filev1.DaemonConfig) *probe.Prober {
	return &probe.Prober{
		HeaderOptional: softwareOf(d).headerOptional, ServerName: d.GetCertificateName(),
		NoHeaderHint: d.GetPreset() == "dovecot" || d.GetPreset() == "postfix",
	}
}
