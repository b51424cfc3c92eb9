package watch

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/decide"
	"roster/agent/health/monitor"
	"roster/agent/health/probe"
	"roster/agent/host/tick"
	"roster/agent/mailserver"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Daemon is what a watcher is made from.
type Daemon struct {
	Config   *filev1.DaemonConfig
	Spec     daemon.Spec
	Software daemon.Software
	Home     mailserver.Home
	Server   mailserver.Server
	Prober   *probe.Prober
	// Builtin is true if the config names the builtin driver.
	Builtin bool
	// Separate is false if the daemon is a part of the agent's own program. The config's commands do not run then.
	Separate bool
	// SharedStore names its store if other nodes reach that too. LocalStore is true if the config says that none does.
	SharedStore string
	LocalStore  bool
	// WritesConfig is true if a change of its services may write its config files.
	WritesConfig bool
	// KeepsUsers is true for the one daemon of a host that can be in a pool with `users`.
	KeepsUsers bool

	// Health takes the watcher's reports.
	Health *monitor.Daemon
	// Wake makes the worker take its next step now.
	Wake func()
	// Watchers has all watchers of the daemon.
	Watchers *List
	Host     Host
}

// Host has what all watchers of one agent share.
type Host struct {
	// Dir is the agent's data folder.
	Node, Dir, BootID string
	Claims            *v1.NodeClaims
	ProbeInterval     time.Duration
	// These fields are keys of the agent's config.
	Fence, FenceTest []string
	FenceTimeout     time.Duration
	ProtectPeerPorts bool
	// Balancers returns those of `balancer.allow`, and the hosts that have joined as one.
	Balancers func() []netip.Prefix
	// Admission says how far the agent has set up a daemon for the PROXY header. isKept is false if it does not do that.
	Admission func(daemon string) (_ mailserver.Admission, isKept bool)
	// Callers returns the MTAs of the host.
	Callers func() []mailserver.Caller
	// SecretFaults returns an error for each secret file of the config that every account can read.
	SecretFaults func() []error

	Held    Held
	Monitor *monitor.Monitor
	// AwaitFirstProbes returns after the first probe of each service, or after a short time.
	AwaitFirstProbes func(context.Context)
	Ticks            *tick.Clock
	Log              *slog.Logger
}

// Held has the newest set of the agent. See link.HeldSet.
type Held interface {
	Newest() *v1.AssignmentSet
	GoalOf(daemon string) (decide.Goal, context.Context)
	MayEndUsers() bool
}

// Runner returns the runner for the commands that ask the daemon.
func (d Daemon) Runner() command.Runner {
	return mailserver.Daemon{Config: d.Config, Spec: d.Spec}.Runner()
}

// Log returns the agent's logger with the daemon's name.
func (d Daemon) Log() *slog.Logger { return d.Host.Log.With("daemon", d.Spec.Name) }

// NeedsPermit reports whether the daemon's versions must not mix on a store that other nodes may share.
func (d Daemon) NeedsPermit() bool {
	mayShare := d.Software.Own || !d.LocalStore
	return d.Separate && d.Software.NeedsPermit && mayShare
}

// PutDerivedSignal reports a signal that members derive from the report on the daemon. The entry only
// tells them since when it has its value.
func (d Daemon) PutDerivedSignal(name string) {
	node := &v1.Node{Claims: d.Host.Claims, Daemons: []*v1.DaemonReport{d.Health.Report()}}
	for _, service := range d.Spec.Names() {
		is := slice.Find(health.Describe(node, service).GetSignals(), (*v1.Signal).GetName, name)
		d.Host.Monitor.Service(service).PutSignal(name, is.GetValue(), "")
	}
}

// HasLocalQueue reports whether a daemon keeps accepted messages on this host only.
func HasLocalQueue(spec daemon.Spec) bool {
	return slices.ContainsFunc(spec.Services, (*v1.ServiceClaim).GetLocalQueue)
}

// Inspection is a daemon that `roster agent check` has probed. Its Spec.Dir is a temporary folder, since
// an agent may run meanwhile. It has no worker and no watchers.
type Inspection struct {
	Daemon
	// Handshakes are those of the probes.
	Handshakes []probe.Handshake
}

// Advise adds a notice that does not change the exit code of `roster agent check`.
func Advise(c *filev1.DaemonCheck, code, text string) {
	c.Notices = append(c.Notices, &v1.Notice{Code: code, Text: text, Advice: true})
}

// AddReason adds a reason to the findings of `roster agent check`, as a fault or as a warning.
func AddReason(c *filev1.DaemonCheck, isFault bool, r *v1.Reason) {
	if isFault {
		c.Faults = append(c.Faults, reasons.Text(r))
	} else {
		Advise(c, r.GetCode(), "Warning: "+reasons.Text(r))
	}
}
