package decide

import (
	"slices"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// Need says why a daemon must be idle: it runs without a service, because it has `keep_running`
// or another daemon needs it.
type Need struct {
	// Why is "" if it may stop.
	Why string
	// Sure is false if the state of a daemon that needs it is unknown. That is enough to keep it,
	// but not to start it.
	Sure bool
	// InUse is true if clients or queued mail depend on it now.
	InUse bool
	// HasUsers is true if other hosts pass sessions to it, which a new process would end.
	HasUsers bool
	// CannotStop is true if its driver can neither stop nor start it.
	CannotStop bool
}

// keepUsers lets the last services of a daemon drain until its users have moved, if their stop
// would replace its process.
func (d Daemon) keepUsers(all Choices) {
	serves := slices.ContainsFunc(d.Services, func(s Service) bool { return all[s.Name].Accepts() })
	if !d.Need.HasUsers || serves || d.Goal.StopsDaemon || !d.Seen.Running || !ReplacesProcess(d.ChangeMode()) {
		return
	}
	for _, s := range d.Services {
		if all[s.Name].Mode == daemon.Absent && s.Is.Mode != daemon.Absent {
			all[s.Name] = Choice{Mode: daemon.Closed, Drains: true}
		}
	}
}

// keepRunning adds daemon.Idle to choices that would stop a daemon that must run.
func (d Daemon) keepRunning(all Choices) {
	wasStopped := !d.Seen.Running || d.StopsStray() && !d.Need.CannotStop
	if d.Need.Why == "" || d.Goal.StopsDaemon || all.Set().Runs() || wasStopped && !d.mayStartIdle() {
		return
	}
	why := "its daemon runs with its ports closed, because " + d.Need.Why
	if !d.Seen.Running {
		why = "its daemon does not run, although " + d.Need.Why // a notice has the cause
	}
	for name, c := range all {
		if c.Why == "" {
			c.Why = why
			all[name] = c
		}
	}
	all[daemon.Idle] = Choice{Mode: daemon.Closed}
}

// mayStartIdle reports whether the agent may start a daemon that has no service. A freeze
// allows at most the restart after a crash.
func (d Daemon) mayStartIdle() bool {
	if d.Goal.NodeDrains && !d.Need.InUse {
		return false // the operator may have stopped it to work on it
	}
	return d.Need.Sure && d.Goal.Known && !d.Unmanaged && !slices.ContainsFunc(d.Services, func(s Service) bool {
		return s.Asked.Blocked.Forbids(v1.Wanted_WANTED_SERVING) || s.Asked.Blocked.Why != "" && !d.Seen.Crashed
	})
}

// startsOrStopsIdle reports whether the daemon must start or stop, although no service
// changes its mode.
func (d Daemon) startsOrStopsIdle(all Choices) bool {
	if _, idle := all[daemon.Idle]; idle {
		return !d.Seen.Running
	}
	return d.Seen.Running && !slices.ContainsFunc(d.Services, func(s Service) bool {
		return all[s.Name].Kept || all[s.Name].Mode != daemon.Absent
	})
}
