// Package stalwart is a driver for the mail server Stalwart, versions 0.15 and 0.16. One Stalwart process
// serves all services. New returns a driver that runs it. Around gives the check and the counts to a
// Stalwart that another driver runs.
//
// The package only forwards to Stalwart's home, agent/internal/mailserver/stalwart, for the programs
// that use its released names. It must have no rule of its own.
package stalwart

import (
	"context"

	home "roster/agent/internal/mailserver/stalwart"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/agent/internal/mailserver/stalwart/v016"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

const (
	// DefaultManagementPort is the port of Stalwart's management API on 127.0.0.1.
	// A second process that takes over uses the next port.
	DefaultManagementPort = home.DefaultManagementPort
	// CheckInterval is the usual pause between two calls of Check.
	CheckInterval = home.CheckInterval
	// InheritedFile is the file in a daemon's folder that has the variables of the process that was adopted last.
	InheritedFile = local.InheritedFile
)

// Codes of the warnings in an observation.
const (
	// WarnNodeID means that another process may have the node id of this one.
	WarnNodeID = local.WarnNodeID
	// WarnProxyHeader means that `proxy_protocol` of the endpoints differs from Stalwart's settings.
	WarnProxyHeader = v016.WarnProxyHeader
	// WarnRecoveryAdmin means that Roster's login also works from the network.
	WarnRecoveryAdmin = v016.WarnRecoveryAdmin
	// WarnStopCut means that a process was ended before its deliveries or background tasks were done.
	WarnStopCut = home.WarnStopCut
	// WarnTasksFixed means that a process runs tasks that its node does not have.
	WarnTasksFixed = v016.WarnTasksFixed
	// WarnTasksWait means that a background task is long overdue.
	WarnTasksWait = v016.WarnTasksWait
)

// Errors of Check with a known cause.
var (
	// ErrBlocked means that Stalwart no longer accepts mail.
	ErrBlocked = home.ErrBlocked
	// ErrRefused means that Stalwart refuses the login.
	ErrRefused = admin.ErrRefused
	// ErrStore means that Stalwart answers but cannot read its store.
	ErrStore = admin.ErrStore
)

// Facts are the properties of Stalwart's config that decide how it can run.
type Facts struct {
	// AlwaysSends is true if Stalwart may send mail whenever it runs.
	AlwaysSends bool
	// SharedStore is true if several processes can use the store at the same time.
	SharedStore bool

	all local.Facts
}

// ReadFacts reads the operator's config. A config in JSON format means Stalwart 0.16.
func ReadFacts(path string) (Facts, error) {
	all, err := home.ReadFacts(path)
	return Facts{all.AlwaysSends, all.SharedStore, all}, err
}

// Series returns the series of Stalwart that can read the config.
func (f Facts) Series() string { return f.all.Series() }

// Bans lists the addresses of this host that Stalwart has banned, and those that are exposed to a ban.
// Fix has shell commands that exempt them.
type Bans home.Bans

// CheckSection returns the mistakes in the section of a daemon, also if another driver runs it.
func CheckSection(daemon string, d *filev1.DaemonConfig) strictyaml.Findings {
	return home.CheckSection(daemon, d)
}

// AlwaysOn returns the services that run whenever the Stalwart of a daemon runs.
func AlwaysOn(d *filev1.DaemonConfig) []string { return home.AlwaysOn(d) }

// Tasks returns the services that the Stalwart of a daemon can give up and regain as tasks of its role.
func Tasks(d *filev1.DaemonConfig) []string { return home.Tasks(d) }

// MarkProxied sets `proxy_protocol` in c at the endpoints where a running Stalwart 0.16 trusts a proxy.
func MarkProxied(ctx context.Context, c *filev1.DaemonConfig, services []*v1.ServiceClaim) error {
	return home.MarkProxied(ctx, c, services)
}
