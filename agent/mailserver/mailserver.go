// Package mailserver says what the agent may ask about a mail server. Each server has one package, its
// home, with a type that implements some of the small interfaces here. Package known has the table of
// homes. A driver starts and stops a daemon; a server knows the program, whichever driver runs it.
//
// The package must not know any one server. Begin reading at Home.
package mailserver

import (
	"context"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/health/check"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

// Home has the facts about a mail server that are the same for all its daemons.
type Home struct {
	// Name is that of its preset, or of its section in a daemon's config.
	Name string
	// New returns the type with the interfaces. It reads and starts nothing. The result is safe for concurrent use.
	New func(Daemon) any
	// Preset has the usual config of a daemon on Debian 12, as YAML. Without one, Describes reports whether
	// a config is for this server.
	Preset    string
	Describes func(*filev1.DaemonConfig) bool
	// OtherUnit and OtherProgram replace those of the preset on a host that has them.
	OtherUnit, OtherProgram string
	// Executables say how the name of its executable may begin. Scripts are programs that an interpreter runs for it.
	Executables, Scripts []string
	// HeaderOptional and NoHeaderHint are those of probe.Prober.
	HeaderOptional, NoHeaderHint bool
	// DriverFiles are the files in a daemon's folder that the server's own driver needs for an observation.
	DriverFiles []string
}

// Server is the mail server of one daemon. It lists what can answer for it, such as its driver and the
// type from its home. Each interface of this package is optional; see As.
type Server []any

// As returns the first part of a server that implements an interface.
func As[T any](s Server) (found T, has bool) {
	for _, part := range s {
		if found, has = part.(T); has {
			break
		}
	}
	return found, has
}

// Starter is a server whose process is not in the kernel's table, and that knows whether its start makes progress.
type Starter interface {
	StartHasAdvanced() bool
}

// StartTrier can find out whether the agent could start it, while a process of its former unit runs.
type StartTrier interface {
	// TryStart does not disturb that process or its clients. It may repeat a recent error. It returns
	// os.ErrProcessDone if the process has ended, so that nothing is known.
	TryStart(context.Context) error
}

// Daemon is what a server is made from. While a config is read, it has only Config.
type Daemon struct {
	Config *filev1.DaemonConfig
	Spec   daemon.Spec
	Driver daemon.Driver
	// KeepsUsers is true for the one daemon of a host that can be in a pool with `users`.
	KeepsUsers bool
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

// Witness shows that real clients work.
type Witness interface {
	// LastServed returns a time after which a client has logged in or handed in a message, or zero. It may
	// know only of clients that came after its first call.
	LastServed(context.Context) time.Time
}

// Inspector has findings of its own for `roster agent check`.
type Inspector interface {
	// Inspect is called last, also for a daemon that is stopped. It adds to Faults, or adds Notices with Advice.
	Inspect(context.Context, Inspection, *filev1.DaemonCheck)
}

// Inspection has the settings of the agent that findings may depend on.
type Inspection struct {
	// ProbeInterval is the pause between probes of a service that answers.
	ProbeInterval time.Duration
	// Balancers has the addresses and networks of the balancers.
	Balancers []string
}

// SelfChecker has a check without parts. The operator's check replaces it.
type SelfChecker interface{ HealthCheck() check.Config }

// IdleChecker has a check that runs while the daemon is stopped. It may be nil.
type IdleChecker interface {
	IdleCheck() func(context.Context) error
}

// ProxyJudge knows from which addresses it takes a PROXY header.
type ProxyJudge interface {
	// RefusesBalancers reports whether it certainly takes none from a balancer. balancers has their
	// addresses and networks, and is empty if the agent knows none.
	RefusesBalancers(ctx context.Context, balancers []string) bool
}

// RefusesBalancers asks the ProxyJudge of a server. Without one, it reports false.
func (s Server) RefusesBalancers(ctx context.Context, balancers []string) bool {
	judge, knows := As[ProxyJudge](s)
	return knows && judge.RefusesBalancers(ctx, balancers)
}
