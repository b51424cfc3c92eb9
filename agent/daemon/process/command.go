package process

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/supervisor"
	"roster/agent/host/formerunit"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// DefaultKillAfter is how long a daemon may take to stop, unless `kill_after` says
// otherwise. After that, it is killed.
const DefaultKillAfter = 30 * time.Second

// Command describes how to run a daemon. Each argv runs without a shell. Its
// first word is the path of a program, or a name in PATH.
//
// The daemon and all commands get ROSTER_DAEMON, as owner/name. The daemon,
// `prepare` and `apply` get ROSTER_SERVICES: the services that should accept new
// sessions, separated by spaces. The daemon and `prepare` get ROSTER_INSTANCE. It
// is a or b, and differs between two processes that run at the same time.
// Commands for a running daemon get its pid as ROSTER_PID.
type Command struct {
	*filev1.ProcessConfig
	// Overlap starts a new process before the old one ends. The daemon must listen
	// with SO_REUSEPORT.
	Overlap bool
	// Fixed is true if the daemon always serves all its services and ignores
	// ROSTER_SERVICES. A change of the services does not restart it.
	Fixed bool

	// The fields below are for drivers that build on this package, such as stalwart.

	// Arguments, if set, is called before each start, after `prepare`. Its
	// results are added to `argv` and to the environment.
	Arguments func(context.Context, Instance) (argv, env []string, err error)
	// RunAs, if set, may give the daemon's command another user before it starts. SysProcAttr is not nil.
	RunAs func(*exec.Cmd)
	// InUnit, if set, lets systemd start each process, instead of this driver. RunAs is not called then.
	InUnit func(context.Context, formerunit.Process) (pid int, err error)
	// Settle, if set, is called before a process is asked to end. It waits, for
	// a limited time, until deliveries, incoming messages and uploads are
	// finished. If it returns an error, the process is not ended, and the next
	// Set tries again.
	Settle func(context.Context, Instance) error
}

// Instance is one process of a daemon. It is passed to Arguments and Settle.
type Instance = supervisor.Instance

// Check returns all mistakes in the command, with the keys of the agent's
// config.
func (c Command) Check() (f strictyaml.Findings) {
	if len(c.GetArgv()) == 0 || c.Argv[0] == "" {
		f.Add("", strictyaml.Path{"argv"}, "nothing to run", "give the program and its arguments as a list, and let it stay in the foreground")
	}
	for i, one := range c.GetPrepare() {
		if len(one.GetArgv()) == 0 || one.Argv[0] == "" {
			f.Add("", strictyaml.Path{"prepare"}.Item(i), "nothing to run", "remove it")
		}
	}
	if c.signal() == 0 {
		f.Add("", strictyaml.Path{"stop_signal"}, fmt.Sprintf("there is no signal %q", c.GetStopSignal()), "use a name such as TERM, INT, QUIT or WINCH")
	}
	if file := c.GetAdopt().GetPidFile(); file != "" && !filepath.IsAbs(file) {
		f.Add("", strictyaml.Path{"adopt", "pid_file"}, fmt.Sprintf("%q is not an absolute path", file), "write its whole path")
	}
	return f
}

// signal returns the stop signal, or 0 if the name is unknown.
func (c Command) signal() unix.Signal {
	name := cmp.Or(c.GetStopSignal(), "TERM")
	return cmp.Or(unix.SignalNum(name), unix.SignalNum("SIG"+name))
}
