package worker

import (
	"context"
	"log/slog"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/monitor"
	"roster/agent/health/probe"
	"roster/agent/host/tick"
	"roster/agent/mailserver"
	"roster/agent/measure"
	"roster/agent/watch"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Config describes the daemon of one worker.
type Config struct {
	Daemon *filev1.DaemonConfig
	Spec   daemon.Spec
	Mode   v1.ChangeMode
	// Driver includes the gate, if the daemon has one.
	Driver   daemon.Driver
	Software daemon.Software
	Server   mailserver.Server
	Prober   *probe.Prober
	Meter    *measure.Meter
	// Counts are those that the driver's spec reads.
	Counts   *Counts
	Watchers *watch.List
	Host     *Host
}

// Host has what all workers of one agent share.
type Host struct {
	Goals   Goals
	Claims  Claims
	Monitor *monitor.Monitor
	// States is the result of NewStates.
	States map[string]*State
	// RefreshFreeze brings the freezes in the goals up to date.
	RefreshFreeze func()

	// Observes is true if the config says mode observe. LacksRights is true if the process may only observe.
	Observes, LacksRights bool
	// RanBefore is true if the data folder holds a set.
	RanBefore bool
	// Balancers returns the addresses and networks of the balancers. TellsBalancers reports whether they can ask the agent.
	Balancers      func() []string
	TellsBalancers func() bool

	// These fields are those of the agent's config.
	NeverStop     []string
	ProbeInterval time.Duration
	Probe         func(context.Context, *v1.Endpoint) error
	// ServingInterval is the pause between probes of a service that answers. WantsQuickProbes is true if
	// the operator has made it shorter than the default.
	ServingInterval  time.Duration
	WantsQuickProbes bool
	// Simulated is true if the daemons' processes are not in the kernel's table.
	Simulated bool

	Ticks *tick.Clock
	Log   *slog.Logger
}

// Goals says what the newest set asks of each daemon. See link.HeldSet.
type Goals interface {
	// GoalOf also returns a context that ends when the goal changes.
	GoalOf(daemon string) (decide.Goal, context.Context)
	IsCurrent(daemon string, was decide.Goal) bool
	Acts() bool
}

// Claims takes what members must know about a running daemon. See link.Link.
type Claims interface {
	ClaimMode(daemon string, mode v1.ChangeMode)
	ClaimHeader(daemon string, nowhere, everywhere bool)
}
