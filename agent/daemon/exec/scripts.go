package exec

import (
	"fmt"
	"strings"
	"time"

	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// Default timeouts of the scripts.
const (
	DefaultStartWithin  = time.Minute
	DefaultStopWithin   = time.Minute
	DefaultAnswerWithin = 10 * time.Second
)

// Scripts are the commands that run a daemon. They run without a shell. Their first word
// is the path of a program, or a name in PATH. The driver may call the scripts
// repeatedly, in any order, and concurrently.
//
// All scripts get ROSTER_DAEMON, as owner/name, and ROSTER_INSTANCE. The
// instance is a or b, and differs between two processes that run at the same
// time. `start` and `apply` also get ROSTER_SERVICES: the services that should
// accept new sessions, separated by spaces.
//
// `status` exits with 0 if the daemon runs and with 3 if it does not. After any
// other exit status, nothing is changed. If the first line of its output is a
// whole number, it is the daemon's pid.
type Scripts struct {
	*filev1.ExecConfig
	// Overlap starts a new instance before the old one is stopped. The scripts
	// must use ROSTER_INSTANCE to tell them apart, and `status` must print pids.
	Overlap bool
}

// Check returns all mistakes in the scripts, with the keys of the agent's
// config.
func (s Scripts) Check() (f strictyaml.Findings) {
	for _, one := range []struct {
		key, does string
		argv      []string
	}{
		{"start", "it starts the daemon in the background", s.GetStart()},
		{"stop", "it ends when the daemon is gone", s.GetStop()},
		{"status", "it exits with 0 where the daemon runs and with 3 where it does not", s.GetStatus()},
	} {
		if len(one.argv) == 0 || one.argv[0] == "" {
			f.Add("", strictyaml.Path{one.key}, "nothing to run", "give the program and its arguments as a list; "+one.does)
		}
	}
	for i, name := range s.GetPassEnv() {
		if name == "" || strings.ContainsAny(name, "= ") {
			f.Add("", strictyaml.Path{"pass_env"}.Item(i), fmt.Sprintf("%q is not a name", name), "write the variable's name alone; `env` sets values")
		}
	}
	return f
}
