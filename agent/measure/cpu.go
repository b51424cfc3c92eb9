package measure

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
)

// forwarders hold the ports of a container, and do none of its work.
var forwarders = []string{"docker-proxy", "rootlesskit", "rootlessport", "conmon", "slirp4netns", "pasta", "systemd-socket-proxyd"}

// launchers are the main process of a unit whose daemon runs in a container, in another control group.
var launchers = []string{"docker", "docker-compose", "podman", "conmon", "nerdctl", "ctr"}

// launches reports whether a process is one of the launchers, or a script that runs one.
func launches(id procfs.ID) bool {
	is := func(id procfs.ID) bool { return slices.Contains(launchers, filepath.Base(id.Program())) }
	return is(id) || slices.Contains([]string{"sh", "dash", "bash"}, filepath.Base(id.Program())) && slices.ContainsFunc(id.Family(), is)
}

// CPU measures the processor time of one daemon. It is not safe for concurrent use.
type CPU struct {
	Spec daemon.Spec
	// Unit is true if the daemon has a control group of its own.
	Unit bool

	search procwatch.Search
	// used is the processor time of process at a time.
	process procfs.ID
	used    time.Duration
	at      time.Time
}

// Share returns how much of its allowed processor time the daemon has used since the last call, in percent.
// pid is its main process, or 0 if the driver does not know it. known is false at the first call for a process.
func (c *CPU) Share(pid int) (percent float64, known bool) {
	before := *c
	c.process = c.find(pid)
	c.used, c.at = c.usedBy(c.process), time.Now()
	all := float64(c.at.Sub(before.at)) * min(float64(procfs.Processors()), quota(os.DirFS("/"), c.process.PID))
	// The sum falls if a child ends and the daemon does not wait for it.
	if c.process.PID == 0 || c.process != before.process || c.used < before.used || all <= 0 {
		return 0, false
	}
	return min(100, 100*float64(c.used-before.used)/all), true
}

// find returns the daemon's main process, or zero.
func (c *CPU) find(pid int) (id procfs.ID) {
	id, _ = procfs.Find(pid) // it may have ended
	switch {
	case pid != 0 && !launches(id):
	case c.process != id && c.process.Alive():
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

// cpuGroup finds the control groups of version 2 and 1 that can limit processor time.
var cpuGroup = regexp.MustCompile(`(?m)^\d+:(|cpu|cpu,cpuacct):(.*)$`)

// quota returns how many processors the control groups of a process allow it, or infinity.
func quota(root fs.FS, pid int) float64 {
	read := func(path string) string {
		text, _ := fs.ReadFile(root, path) // a missing file sets no limit
		return string(text)
	}
	least := math.Inf(1)
	for _, m := range cpuGroup.FindAllStringSubmatch(read(fmt.Sprintf("proc/%d/cgroup", pid)), -1) {
		for dir := filepath.Join("sys/fs/cgroup", m[1], m[2]); dir != "."; dir = filepath.Dir(dir) {
			var allowed, period float64
			if n, _ := fmt.Sscan(read(dir+"/cpu.max")+read(dir+"/cpu.cfs_quota_us")+read(dir+"/cpu.cfs_period_us"), &allowed, &period); n == 2 && allowed > 0 {
				least = min(least, allowed/period)
			}
		}
	}
	return least
}
