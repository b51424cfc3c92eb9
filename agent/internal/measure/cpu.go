package measure

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/procfs"
	"roster/agent/internal/pidwatch"
)

// forwarders hold the ports of a container, and do none of its work.
var forwarders = []string{"docker-proxy", "rootlesskit", "rootlessport", "conmon", "slirp4netns", "pasta", "systemd-socket-proxyd"}

// CPU measures the processor time of one daemon. It is not safe for concurrent use.
type CPU struct {
	Spec daemon.Spec
	// Unit is true if the daemon has a control group of its own.
	Unit bool

	search pidwatch.Search
	// used is the processor time of process at a time.
	process procfs.ID
	used    time.Duration
	at      time.Time
}

// Share returns the daemon's share of all processors since the last call, in percent. pid is its
// main process, or 0 if the driver does not know it. known is false at the first call for a process.
func (c *CPU) Share(pid int) (percent float64, known bool) {
	before := *c
	c.process = c.find(pid)
	c.used, c.at = c.usedBy(c.process), time.Now()
	all := c.at.Sub(before.at) * time.Duration(procfs.Processors())
	// The sum falls if a child ends and the daemon does not wait for it.
	if c.process.PID == 0 || c.process != before.process || c.used < before.used || all <= 0 {
		return 0, false
	}
	return min(100, 100*float64(c.used-before.used)/float64(all)), true
}

// find returns the daemon's main process, or zero.
func (c *CPU) find(pid int) (id procfs.ID) {
	switch {
	case pid != 0:
		id, _ = procfs.Find(pid) // it may have ended
	case c.process.Alive():
		return c.process
	default:
		if id = c.search.Listener(c.Spec); slices.Contains(forwarders, filepath.Base(id.Program())) {
			c.search.Reject()
			return procfs.ID{}
		}
	}
	return id
}

func (c *CPU) usedBy(id procfs.ID) time.Duration {
	if id.PID == 0 || id.PID == os.Getpid() { // the builtin driver has no children
		return id.CPUTime()
	}
	if c.Unit { // this is exact, and faster than reading thousands of processes
		if used, ok := id.GroupCPUTime(); ok {
			return used
		}
	}
	return id.FamilyCPUTime()
}
