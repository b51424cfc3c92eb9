package proxyheader

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// reloadAgent makes the agent with a data folder read its config again, if one runs. It finds the agent by its
// lock, so it does not matter what has started the agent.
func reloadAgent(dir string) error {
	lock, err := os.Stat(filepath.Join(dir, "lock"))
	if err != nil {
		return nil //nolint:nilerr // no agent has run yet
	}
	locks, err := os.ReadFile("/proc/locks")
	if err != nil {
		return fmt.Errorf("find the agent: %w\n  fix: restart the agent yourself", err)
	}
	for line := range strings.Lines(string(locks)) {
		fields := strings.Fields(line) // 1: FLOCK ADVISORY WRITE PID DEVICE:INODE 0 EOF
		if len(fields) < 5 || fields[1] != "FLOCK" {
			continue
		}
		if pid, _ := strconv.Atoi(fields[4]); pid > 0 && hasOpen(pid, lock) {
			return syscall.Kill(pid, syscall.SIGHUP)
		}
	}
	return nil
}

// hasOpen reports whether a process has a file open. The device in /proc/locks can differ from that of the file.
func hasOpen(pid int, file os.FileInfo) bool {
	paths, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	return slices.ContainsFunc(paths, func(path string) bool {
		if target, _ := os.Readlink(path); filepath.Base(target) != file.Name() { // another file may be on a store that hangs
			return false
		}
		open, err := os.Stat(path)
		return err == nil && os.SameFile(open, file)
	})
}
