package procfs

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of times in /proc: USER_HZ, the same on every architecture.
const tick = 10 * time.Millisecond

// CPUTime returns the processor time that a process has used, with that of the children that it
// has waited for. It returns 0 if the process has ended.
func (id ID) CPUTime() time.Duration {
	if s, err := readStat(id.PID); err == nil && s.start == id.Start {
		return s.cpu
	}
	return 0
}

// FamilyCPUTime is like CPUTime for the whole Family. The time of a child that ends moves to its
// parent, so the sum includes processes that lived only for a moment.
func (id ID) FamilyCPUTime() (sum time.Duration) {
	for _, s := range id.followFamily() {
		sum += s.cpu
	}
	return sum
}

// GroupCPUTime returns the processor time of the process's control group. ok is false without
// cgroup v2, and if the caller is in the same group.
func (id ID) GroupCPUTime() (used time.Duration, ok bool) {
	group := groupOf(id.PID)
	if group == "" || group == "/" || strings.HasPrefix(groupOf(os.Getpid())+"/", group+"/") {
		return 0, false
	}
	text, _ := os.ReadFile(filepath.Join("/sys/fs/cgroup", group, "cpu.stat")) // without it, nothing is found
	var microseconds int64
	_, err := fmt.Sscanf(string(text), "usage_usec %d", &microseconds)
	return time.Duration(microseconds) * time.Microsecond, err == nil
}

func groupOf(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid)) // the process may have ended
	for line := range strings.Lines(string(text)) {
		if group, ok := strings.CutPrefix(line, "0::"); ok {
			return strings.TrimSpace(group)
		}
	}
	return ""
}

// Processors returns the number of processors of the host, or 0 if it is unknown.
func Processors() int {
	text, _ := os.ReadFile("/proc/stat") // without it, the number is 0
	return strings.Count(string(text), "\ncpu")
}

// cpuOf adds up the four fields with processor times in /proc/PID/stat.
func cpuOf(fields []string) (sum time.Duration) {
	for _, field := range fields {
		ticks, _ := strconv.ParseInt(field, 10, 64) // the kernel wrote them
		sum += time.Duration(ticks) * tick
	}
	return sum
}
