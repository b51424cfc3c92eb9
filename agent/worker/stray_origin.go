package worker

import (
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
)

// StartOfProcess returns when the process of a daemon began, and who has started it. pid may be 0.
func StartOfProcess(spec daemon.Spec, pid int64) decide.Start {
	id, err := procfs.Find(int(pid))
	if err != nil {
		id = new(procwatch.Search).Listener(spec)
	}
	if id.PID == 0 {
		return decide.Start{}
	}
	return decide.Start{Time: exactStart(id), Origin: originOf(id)}
}

// exactStart is like ID.Began, which may be a second too early, and does not follow a clock that is set.
func exactStart(id procfs.ID) time.Time {
	age := procfs.ID{Start: procfs.Now()}.Began().Sub(id.Began())
	return time.Now().Add(-age)
}

// bootTakes is how long after a boot the host may still start its enabled units.
const bootTakes = 5 * time.Minute

func originOf(id procfs.ID) decide.Origin {
	bySystemd := id.Environment("INVOCATION_ID") != ""
	switch {
	case id.Environment("ROSTER_READ_ONLY") == "1":
		return decide.FromCheck
	case !bySystemd && id.Environment("HOME") != "" && id.Environment("SHLVL") != "":
		return decide.FromShell
	case id.Began().Sub(procfs.ID{}.Began()) < bootTakes:
		return decide.FromBoot
	}
	return decide.UnknownOrigin
}

// checkLeftProcess reports whether a check that began at some time has a process that is still alive.
func checkLeftProcess(began time.Time) bool {
	return slices.ContainsFunc(procfs.All(), func(id procfs.ID) bool {
		return exactStart(id).After(began.Add(-time.Second)) && originOf(id) == decide.FromCheck
	})
}
