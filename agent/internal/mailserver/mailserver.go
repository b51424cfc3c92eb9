// Package mailserver says what the agent may ask about a mail server. Each server has one package, its
// home, with a type that implements some of the small interfaces here. Package known has the table of
// homes. A driver starts and stops a daemon; a server knows the program, whichever driver runs it.
//
// The package must not know any one server. Begin reading at Server.
package mailserver

import (
	"context"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/internal/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

// Server is the mail server of one daemon, or nil if Roster knows nothing about it. Each interface of
// this package is optional. Making a server reads and starts nothing, and it is safe for concurrent use.
type Server any

// Daemon is what a server is made from. While a config is read, it has only Config.
type Daemon struct {
	Config *filev1.DaemonConfig
	Spec   daemon.Spec
	Driver daemon.Driver
}

// Runner returns the runner for commands that need the daemon's environment.
func (d Daemon) Runner() command.Runner {
	runner := command.Runner{Spec: d.Spec, Env: d.Config.GetProcess().GetEnv()}
	if scripts := d.Config.GetExec(); scripts != nil {
		runner.Env, runner.PassEnv = scripts.GetEnv(), scripts.GetPassEnv()
	}
	return runner
}

// Checker has a default check.
type Checker = checkpart.Provider

// Inspector has findings of its own for `roster agent check`.
type Inspector interface {
	// Inspect is called last, also for a daemon that is stopped. It adds to Faults, or adds Notices with Advice.
	Inspect(context.Context, Inspection, *filev1.DaemonCheck)
}

// Inspection has the settings of the agent that findings may depend on.
type Inspection struct {
	// ProbeInterval is that of agent.Config.
	ProbeInterval time.Duration
	// Balancer is nil if the agent has no port for balancers.
	Balancer *filev1.BalancerConfig
}
